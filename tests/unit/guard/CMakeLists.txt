add_executable(guard_fake_daemon fake_daemon.cpp)
target_link_libraries(guard_fake_daemon PRIVATE mainstay_guard)

add_executable(test_guard
  channel_test.cpp
  clearing_test.cpp
  daemon_test.cpp
  detached_test.cpp
  launch_test.cpp
  lease_test.cpp
  log_file_test.cpp
  process_table_test.cpp
  process_tree_test.cpp
  real_guard.cpp
  run_test.cpp
  slow_look_test.cpp
  watchdog_test.cpp)
target_link_libraries(test_guard PRIVATE mainstay_guard mainstay_test_options)
add_dependencies(test_guard mainstay-guard guard_fake_daemon)
target_compile_definitions(test_guard PRIVATE
  MAINSTAY_GUARD="$<TARGET_FILE:mainstay-guard>"
  MAINSTAY_FAKE_DAEMON="$<TARGET_FILE:guard_fake_daemon>")
add_test(NAME unit_guard COMMAND test_guard)
set_tests_properties(unit_guard PROPERTIES LABELS unit)
