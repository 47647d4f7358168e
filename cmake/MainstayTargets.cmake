# One line per target in the folders below core/, plugins/ and resources/.

# mainstay_library(NAME SOURCES... [LINK targets...]): a static library of core/, included as "NAME/x.hpp".
function(mainstay_library name)
  cmake_parse_arguments(arg "" "" "LINK" ${ARGN})
  add_library(mainstay_${name} STATIC ${arg_UNPARSED_ARGUMENTS})
  target_include_directories(mainstay_${name} PUBLIC ${PROJECT_SOURCE_DIR}/core)
  target_link_libraries(mainstay_${name} PUBLIC ${arg_LINK})
  # Lets the linker leave out the functions that a program never calls.
  target_compile_options(mainstay_${name} PRIVATE -ffunction-sections -fdata-sections)
endfunction()

# mainstay_small(TARGET): optimised for size. It is for code that mostly waits, so that our files stay below 10 MB.
function(mainstay_small target)
  if(NOT MAINSTAY_SANITIZE)
    target_compile_options(${target} PRIVATE $<$<CONFIG:RelWithDebInfo>:-Os>)
  endif()
endfunction()

# mainstay_plugin(NAME SOURCES... [LINK targets...]): a shared library that sees core/sdk alone.
function(mainstay_plugin name)
  cmake_parse_arguments(arg "" "" "LINK" ${ARGN})
  add_library(${name} MODULE ${arg_UNPARSED_ARGUMENTS})
  target_link_libraries(${name} PRIVATE mainstay_sdk ${arg_LINK})
  mainstay_small(${name})
  target_compile_options(${name} PRIVATE -ffunction-sections -fdata-sections)
  set_target_properties(${name} PROPERTIES PREFIX ""
    CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON
    LIBRARY_OUTPUT_DIRECTORY ${MAINSTAY_PLUGIN_OUTPUT_DIR})
  target_link_options(${name} PRIVATE -Wl,-z,defs -Wl,--version-script=${PROJECT_SOURCE_DIR}/cmake/plugin-exports.map)
  install(TARGETS ${name} LIBRARY DESTINATION lib/mainstay/plugins)  # see usual_plugin_dir()
  set_property(GLOBAL APPEND PROPERTY MAINSTAY_PLUGINS ${name})
endfunction()

# mainstay_program(NAME SOURCES... [LINK targets...] [COMPONENT package]): shipped, with the node unless told otherwise.
function(mainstay_program name)
  cmake_parse_arguments(arg "" "COMPONENT" "LINK" ${ARGN})
  add_executable(${name} ${arg_UNPARSED_ARGUMENTS})
  target_link_libraries(${name} PRIVATE ${arg_LINK})
  if(NOT arg_COMPONENT)
    set(arg_COMPONENT ${CMAKE_INSTALL_DEFAULT_COMPONENT_NAME})
  endif()
  mainstay_bring_runtime(${name} ${arg_COMPONENT})
  install(TARGETS ${name} RUNTIME DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT ${arg_COMPONENT})
endfunction()

# mainstay_unit(NAME COMPONENT): a unit of systemd, made from cmake/NAME.in.
function(mainstay_unit name component)
  install(CODE "
    set(unit ${name})
    set(sbin ${CMAKE_INSTALL_SBINDIR})
    set(scratch \"${PROJECT_BINARY_DIR}\")
    include(\"${PROJECT_SOURCE_DIR}/cmake/install-unit.cmake\")" COMPONENT ${component})
endfunction()

# mainstay_manual(NAME COMPONENT [OTHER_NAMES...]): the manual page cmake/man/NAME.8.
function(mainstay_manual name component)
  foreach(title ${name} ${ARGN})
    install(FILES ${PROJECT_SOURCE_DIR}/cmake/man/${name}.8 RENAME ${title}.8
      DESTINATION ${CMAKE_INSTALL_MANDIR}/man8 COMPONENT ${component})
  endforeach()
endfunction()
