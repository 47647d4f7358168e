add_executable(test_model
  access_test.cpp
  address_test.cpp
  cases_test.cpp
  check_plugins_test.cpp
  codec_test.cpp
  command_line_test.cpp
  difference_test.cpp
  lexer_test.cpp
  links_in_use_test.cpp
  links_timing_test.cpp
  online_change_test.cpp
  own_subnets_test.cpp
  package_steps_test.cpp
  print_test.cpp
  programs_test.cpp
  reference_test.cpp
  script_text_test.cpp
  validations_test.cpp
  written_test.cpp
  value_test.cpp)
target_link_libraries(test_model PRIVATE mainstay_model mainstay_test_options)
target_compile_definitions(test_model PRIVATE
  MAINSTAY_MODEL_CASES="${CMAKE_CURRENT_SOURCE_DIR}/cases"
  MAINSTAY_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
add_test(NAME unit_model COMMAND test_model)
set_tests_properties(unit_model PROPERTIES LABELS unit)
