mainstay_library(base
  assert.cpp
  command_line.cpp
  controls.cpp
  script_text.cpp
  text.cpp
  LINK tl::expected fmt::fmt)
# Plugins link this one file, and nothing else of this library.
set_source_files_properties(command_line.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
