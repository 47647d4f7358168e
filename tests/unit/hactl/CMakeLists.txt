add_executable(test_hactl
  cli_test.cpp
  configuration_test.cpp
  connection_test.cpp
  convert_test.cpp
  first_file_test.cpp
  output_test.cpp
  help_test.cpp
  invitation_test.cpp
  moment_test.cpp
  render_test.cpp
  script_commands_test.cpp
  scripted_server.cpp
  serviceguard_commands_test.cpp
  simulate_test.cpp)
target_link_libraries(test_hactl PRIVATE mainstay_hactl mainstay_hactl_serviceguard mainstay_test_options)
target_compile_definitions(test_hactl PRIVATE MAINSTAY_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
add_test(NAME unit_hactl COMMAND test_hactl)
set_tests_properties(unit_hactl PROPERTIES LABELS unit)
