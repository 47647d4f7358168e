add_executable(test_runtime
  admin_parameters_test.cpp
  admin_server_test.cpp
  configuration_files_test.cpp
  datagram_inbox_test.cpp
  forecast_json_test.cpp
  host_addresses_test.cpp
  instance_configs_test.cpp
  online_changes_test.cpp
  own_files_test.cpp
  plugin_hosts_test.cpp
  port_watch_test.cpp
  ports_test.cpp
  printed_secrets_test.cpp
  program_surveys_test.cpp
  script_calls_test.cpp
  script_setup_test.cpp
  seal_test.cpp
  standstill_test.cpp
  stray_parts_test.cpp
  stray_servers_test.cpp
  store_test.cpp
  store_wipe_test.cpp
  subnet_watch_test.cpp
  unit_locks_test.cpp
  alike_names_test.cpp key_file_test.cpp
  links_test.cpp)
target_link_libraries(test_runtime PRIVATE mainstay_runtime mainstay_test_options)
target_include_directories(test_runtime PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/..)
target_compile_definitions(test_runtime PRIVATE PLUGIN_DIR="${MAINSTAY_PLUGIN_OUTPUT_DIR}"
  HOST_PROGRAM="$<TARGET_FILE:mainstay-plugin-host>")
get_property(plugins GLOBAL PROPERTY MAINSTAY_PLUGINS)
add_dependencies(test_runtime mainstay-plugin-host ${plugins})
add_test(NAME unit_runtime COMMAND test_runtime)
set_tests_properties(unit_runtime PROPERTIES LABELS unit TIMEOUT 120)
