mainstay_library(base
  assert.cpp
  command_line.cpp
  controls.cpp
  named_paths.cpp
  script_text.cpp
  shell_words.cpp
  text.cpp
  LINK fmt::fmt)
# Plugins link these files, and nothing else of this library. Each has its own copy, so they are kept small.
set_source_files_properties(command_line.cpp named_paths.cpp shell_words.cpp PROPERTIES
  SKIP_UNITY_BUILD_INCLUSION ON COMPILE_OPTIONS $<$<CONFIG:RelWithDebInfo>:-Os>)
