mainstay_library(hactl_serviceguard
  actions_cluster.cpp
  actions_files.cpp
  cluster_template.cpp
  command_line.cpp
  commands.cpp
  errands_nodes.cpp
  errands_packages.cpp
  files.cpp
  package_template.cpp
  preview.cpp
  view.cpp
  view_lines.cpp
  view_table.cpp
  viewing.cpp
  LINK mainstay_hactl)
mainstay_small(mainstay_hactl_serviceguard)

# cmmakepkg -s writes the example that the tests run.
set(example ${PROJECT_SOURCE_DIR}/examples/legacy/pkg1.cntl)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${example})
file(READ ${example} control_script)
configure_file(control_script.hpp.in control_script.hpp @ONLY)
target_include_directories(mainstay_hactl_serviceguard PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
