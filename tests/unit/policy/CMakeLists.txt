add_executable(test_policy
  conditions_test.cpp
  explain_test.cpp
  fence_test.cpp
  forecast_test.cpp
  next_nodes_test.cpp
  placement_test.cpp
  planner_test.cpp
  power_test.cpp
  protection_test.cpp
  random_test.cpp
  search_test.cpp
  sites_test.cpp
  unready_need_test.cpp)
target_link_libraries(test_policy PRIVATE mainstay_policy mainstay_test_options)
target_include_directories(test_policy PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/..)
add_test(NAME unit_policy COMMAND test_policy)
set_tests_properties(unit_policy PROPERTIES LABELS unit)

# With sanitizers the random clusters take minutes, so that build runs a fifth of them.
target_compile_definitions(test_policy PRIVATE FEWER_CLUSTERS=$<IF:$<BOOL:${MAINSTAY_SANITIZE}>,5,1>)
