add_executable(test_scenarios
  cable_test.cpp
  drill_test.cpp
  forecast.cpp
  interpreter.cpp
  outage_test.cpp
  scenarios_test.cpp
  switch_test.cpp
  third_voter_test.cpp)
target_link_libraries(test_scenarios PRIVATE mainstay_sim mainstay_test_options)
target_compile_definitions(test_scenarios PRIVATE MAINSTAY_SCENARIOS="${CMAKE_CURRENT_SOURCE_DIR}/transcripts")
add_test(NAME scenarios COMMAND test_scenarios)
set_tests_properties(scenarios PROPERTIES LABELS scenario)
