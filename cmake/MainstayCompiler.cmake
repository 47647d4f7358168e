# Which compilers and which standards. GCC builds what is shipped; clang builds the tests with sanitizers.
set(oldest_GNU 16)
set(oldest_Clang 22)
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${oldest_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "Mainstay needs GCC ${oldest_GNU} or clang ${oldest_Clang}, or a later one, but "
    "${CMAKE_CXX_COMPILER} is version ${CMAKE_CXX_COMPILER_VERSION}. Put a newer one first in the PATH. "
    "Then remove ${CMAKE_BINARY_DIR}, because it remembers the compiler.")
endif()

# By itself, clang takes the standard library of the system's GCC, which may be too old.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  set(MAINSTAY_USE_GCC --gcc-install-dir=${gcc_folder})
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:${MAINSTAY_USE_GCC}>)
  add_link_options($<$<LINK_LANGUAGE:CXX>:${MAINSTAY_USE_GCC}>)
endif()

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and the scan would switch the unity build off
