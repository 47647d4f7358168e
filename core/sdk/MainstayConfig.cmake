# find_package(Mainstay): the headers for plugins, and two functions for a plugin's own CMakeLists.txt.
include(${CMAKE_CURRENT_LIST_DIR}/MainstaySdk.cmake)
find_program(MAINSTAY_HACTL hactl HINTS ${CMAKE_CURRENT_LIST_DIR}/../../../sbin)

# mainstay_add_plugin(NAME SOURCES...): builds NAME.so. NAME has to be the name in the plugin's `about`.
function(mainstay_add_plugin name)
  add_library(${name} MODULE ${ARGN})
  target_link_libraries(${name} PRIVATE Mainstay::sdk)
  target_link_options(${name} PRIVATE -Wl,-z,defs)
  set_target_properties(${name} PROPERTIES PREFIX "" CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
  install(TARGETS ${name} LIBRARY DESTINATION lib/mainstay/plugins)
endfunction()

# mainstay_try_plugin(NAME WORDS...): a test that runs `hactl plugin try NAME WORDS... --yes`.
function(mainstay_try_plugin name)
  add_test(NAME ${name} COMMAND ${MAINSTAY_HACTL} plugin try ${name} ${ARGN} --yes
    --plugin-dir $<TARGET_FILE_DIR:${name}>)
  # On a node the command starts and switches nothing. Such a test must not count as passed.
  set_tests_properties(${name} PROPERTIES SKIP_REGULAR_EXPRESSION " 0 wrong. Not tried: .*mainstayd runs here")
endfunction()
