# What several plugins need: child processes, those of others, serial lines, small text. Linked into each of them.
add_library(mainstay_plugin_kit STATIC late_disk.cpp processes.cpp run_command.cpp serial_port.cpp text.cpp unique_fd.cpp)
target_include_directories(mainstay_plugin_kit PUBLIC ${PROJECT_SOURCE_DIR}/plugins)
set_target_properties(mainstay_plugin_kit PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
target_link_libraries(mainstay_plugin_kit PUBLIC mainstay_paths)
target_compile_options(mainstay_plugin_kit PRIVATE -ffunction-sections -fdata-sections)
mainstay_small(mainstay_plugin_kit)
