# Compiler settings for every target of this tree.
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(MAINSTAY_PLUGIN_OUTPUT_DIR ${CMAKE_BINARY_DIR}/plugins)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()
# -g1: line numbers for backtraces at a third of the compile time of full debug info.
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O1 -g1")

option(MAINSTAY_SANITIZE "Build with ASan and UBSan" OFF)
option(MAINSTAY_FUZZ "With MAINSTAY_SANITIZE and clang: optimise everything, and let libFuzzer see the coverage" OFF)
option(MAINSTAY_WERROR "Warnings are errors (packagers may turn it off)" ON)

# Most of a compiler's time goes into headers. So names in an anonymous namespace are unique in their target.
option(MAINSTAY_UNITY "Compile several sources of a target in one go: a quarter of the time" ON)
set(CMAKE_UNITY_BUILD ${MAINSTAY_UNITY})
set(MAINSTAY_UNITY_SOURCES 32 CACHE STRING "How many sources in one go. Fewer need less memory; 0: the whole target")
set(CMAKE_UNITY_BUILD_BATCH_SIZE ${MAINSTAY_UNITY_SOURCES})
if(MAINSTAY_UNITY AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # This warning takes every source that is included for a header.
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-Wno-subobject-linkage>)
endif()

add_compile_options(-Wall -Wextra -Wshadow -Wno-missing-field-initializers)
if(MAINSTAY_WERROR)
  add_compile_options(-Werror)
endif()
if(MAINSTAY_SANITIZE)
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=undefined -fno-omit-frame-pointer)
  add_link_options(-fsanitize=address,undefined)
  if(MAINSTAY_FUZZ)
    add_compile_options(-fsanitize=fuzzer-no-link)
    add_link_options(-fsanitize=fuzzer-no-link)
  else()
    # Optimising code with sanitizers takes longer than running its tests. core/CMakeLists.txt names the exceptions.
    add_compile_options(-O0)
    # These check each use of a pointer, and take a third of the compile time. ASan finds most of the same faults.
    add_compile_options(-fno-sanitize=null,alignment,object-size,vptr,pointer-overflow)
  endif()
endif()

# The packages of debug symbols need the build id, and not every GCC asks for it by itself.
add_link_options(-Wl,--gc-sections,--as-needed,--build-id,-z,relro,-z,now)

find_program(MAINSTAY_CCACHE ccache)
if(MAINSTAY_CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${MAINSTAY_CCACHE})
endif()
find_program(MAINSTAY_MOLD mold)
if(MAINSTAY_MOLD)
  # Templates give many functions the same code. Folding them keeps our part of a node under 10 MB.
  add_link_options(-fuse-ld=mold $<$<NOT:$<BOOL:${MAINSTAY_SANITIZE}>>:-Wl,--icf=all>)
endif()
