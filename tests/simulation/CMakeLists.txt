add_executable(mainstay-sim main.cpp)
target_link_libraries(mainstay-sim PRIVATE mainstay_sim Threads::Threads)
target_compile_definitions(mainstay-sim PRIVATE
  MAINSTAY_KEPT_SEEDS="${CMAKE_CURRENT_SOURCE_DIR}/kept-seeds.txt")

# The pure core once more, with its deliberate breakages (core/base/mutation.hpp): nothing of it is shipped.
# EXCLUDE_FROM_ALL: only `./dev sim --mutations` and the full tests want it.
if(MAINSTAY_SANITIZE AND NOT MAINSTAY_FUZZ)
  add_library(mainstay_mutated ALIAS mainstay_sim)  # see core/CMakeLists.txt
else()
  set(mutated_sources ${PROJECT_SOURCE_DIR}/core/sim/mutation.cpp)
  foreach(part consensus cluster policy node sim)
    get_target_property(sources mainstay_${part} SOURCES)
    get_target_property(folder mainstay_${part} SOURCE_DIR)
    list(TRANSFORM sources PREPEND ${folder}/)
    set_source_files_properties(${sources} PROPERTIES UNITY_GROUP ${part})
    list(APPEND mutated_sources ${sources})
  endforeach()
  add_library(mainstay_mutated STATIC EXCLUDE_FROM_ALL ${mutated_sources})
  target_include_directories(mainstay_mutated PUBLIC ${PROJECT_SOURCE_DIR}/core)
  target_compile_definitions(mainstay_mutated PUBLIC MAINSTAY_MUTATED)
  target_link_libraries(mainstay_mutated PUBLIC mainstay_model fmt::fmt)  # base and model have no breakages
  set_target_properties(mainstay_mutated PROPERTIES UNITY_BUILD_MODE GROUP)
  # GCC 16 wrongly warns of an optional in these large groups. The main build checks the same sources with that warning.
  target_compile_options(mainstay_mutated PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
endif()
add_executable(mainstay-sim-mutations EXCLUDE_FROM_ALL mutations.cpp
  ../scenarios/forecast.cpp ../scenarios/interpreter.cpp)
target_include_directories(mainstay-sim-mutations PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_compile_definitions(mainstay-sim-mutations PRIVATE
  MAINSTAY_FOUND_BY="${CMAKE_CURRENT_SOURCE_DIR}/found-by.txt"
  MAINSTAY_SCENARIOS="${PROJECT_SOURCE_DIR}/tests/scenarios/transcripts")
target_link_libraries(mainstay-sim-mutations PRIVATE mainstay_mutated Threads::Threads)

file(GLOB log_tests CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/unit/consensus/*_test.cpp
  ${PROJECT_SOURCE_DIR}/tests/unit/cluster/fold_test.cpp)
add_executable(mainstay-mutated-tests EXCLUDE_FROM_ALL mutated_tests.cpp ${log_tests})
target_include_directories(mainstay-mutated-tests PRIVATE
  ${PROJECT_SOURCE_DIR}/tests/unit ${PROJECT_SOURCE_DIR}/tests/unit/consensus)
target_link_libraries(mainstay-mutated-tests PRIVATE mainstay_mutated Catch2::Catch2)
add_dependencies(mainstay-sim-mutations mainstay-mutated-tests)
