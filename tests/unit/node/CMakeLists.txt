add_executable(test_node
  admission_test.cpp
  datagram_test.cpp
  device_probes_test.cpp
  fencer_test.cpp
  fragment_test.cpp
  join_test.cpp
  lease_test.cpp
  local_record_test.cpp
  operations_test.cpp
  past_test.cpp
  runner_answers_test.cpp
  runner_change_scripts_test.cpp
  runner_change_storage_test.cpp
  runner_change_test.cpp
  runner_conditions_test.cpp
  runner_end_test.cpp
  runner_halt_test.cpp
  runner_interrupted_test.cpp
  runner_partly_test.cpp
  runner_script_test.cpp
  runner_start_test.cpp
  runner_status_test.cpp
  runner_storage_test.cpp
  shipments_test.cpp
  survey_test.cpp
  validation_test.cpp)
target_link_libraries(test_node PRIVATE mainstay_node mainstay_test_options)
target_include_directories(test_node PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/..)
add_test(NAME unit_node COMMAND test_node)
set_tests_properties(unit_node PROPERTIES LABELS unit)
