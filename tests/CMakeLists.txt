# unit/ and scenarios/ are Catch2 programs, simulation/ a driver, endtoend/ Python; see README.md.
add_library(mainstay_test_options INTERFACE)
target_include_directories(mainstay_test_options INTERFACE ${PROJECT_SOURCE_DIR}/core)
target_link_libraries(mainstay_test_options INTERFACE Catch2::Catch2WithMain)
# Optimising the tests takes longer than running them. But of an inline function the linker keeps the first copy, and
# that should be the optimised one of core/. mold allows the libraries to come first.
if(MAINSTAY_MOLD)
  string(REPLACE "<OBJECTS>" "<LINK_LIBRARIES> <OBJECTS>" CMAKE_CXX_LINK_EXECUTABLE "${CMAKE_CXX_LINK_EXECUTABLE}")
  target_compile_options(mainstay_test_options INTERFACE -O0)
endif()
foreach(folder unit scenarios simulation fuzz bench vm endtoend/lab/programs)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
