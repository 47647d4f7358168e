add_executable(test_cluster
  commands_test.cpp
  conditions_test.cpp
  describe_test.cpp
  change_refusals_test.cpp
  detach_test.cpp
  devices_test.cpp
  feature_level_test.cpp
  flags_test.cpp
  fold_test.cpp
  former_level_test.cpp
  links_test.cpp
  maintenance_test.cpp
  part_alarms_test.cpp
  partly_test.cpp
  pin_test.cpp
  plan_id_test.cpp
  proof_test.cpp)
target_link_libraries(test_cluster PRIVATE mainstay_cluster mainstay_test_options)
target_include_directories(test_cluster PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/..)
target_compile_definitions(test_cluster PRIVATE MAINSTAY_FORMER_LOGS="${CMAKE_CURRENT_SOURCE_DIR}/former")
add_test(NAME unit_cluster COMMAND test_cluster)
set_tests_properties(unit_cluster PROPERTIES LABELS unit)
