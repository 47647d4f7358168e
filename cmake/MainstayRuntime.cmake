# Programs from GCC 16 do not start with the C++ runtime library of Debian 12, and a node has no compiler.
# So the compiler's runtime is installed with Mainstay, in lib/mainstay, unless it is the system's own.
execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${MAINSTAY_USE_GCC} -print-file-name=libstdc++.so
  OUTPUT_VARIABLE runtime OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
if(NOT IS_ABSOLUTE "${runtime}")
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} does not know where its libstdc++.so is")
endif()
file(REAL_PATH ${runtime} runtime)
cmake_path(GET runtime PARENT_PATH runtime_folder)

if(NOT runtime_folder MATCHES "^(/usr)?/lib(64|/${CMAKE_LIBRARY_ARCHITECTURE})?$")
  set(copy ${CMAKE_BINARY_DIR}/lib/mainstay/libstdc++.so.6)
  # The rename leaves the former file to the programs that still run with it.
  add_custom_command(OUTPUT ${copy} DEPENDS ${runtime} VERBATIM
    COMMAND ${CMAKE_STRIP} --strip-unneeded -o ${copy}.new ${runtime}
    COMMAND ${CMAKE_COMMAND} -E rename ${copy}.new ${copy})
  add_custom_target(mainstay_cxx_runtime DEPENDS ${copy})
  install(FILES ${copy} DESTINATION lib/mainstay COMPONENT node)
  set(CMAKE_BUILD_RPATH ${runtime_folder})  # for the programs of the tests
endif()

# mainstay_bring_runtime(PROGRAM COMPONENT): the program starts on a machine that has an older runtime.
# Plugins need nothing: they use the runtime of the program that loads them.
function(mainstay_bring_runtime program component)
  if(NOT TARGET mainstay_cxx_runtime)
    return()
  endif()
  set_target_properties(${program} PROPERTIES BUILD_WITH_INSTALL_RPATH ON)
  if(component STREQUAL node)
    add_dependencies(${program} mainstay_cxx_runtime)
    # $ORIGIN needs /proc, which a chroot may lack.
    set_target_properties(${program} PROPERTIES INSTALL_RPATH "$ORIGIN/../lib/mainstay;/usr/lib/mainstay")
    # RPATH and not RUNPATH: a control script may put the system's folders into LD_LIBRARY_PATH, and then call hactl.
    target_link_options(${program} PRIVATE -Wl,--disable-new-dtags)
  else()
    target_link_options(${program} PRIVATE -static-libstdc++)  # it is installed alone, and loads no plugin
  endif()
endfunction()
