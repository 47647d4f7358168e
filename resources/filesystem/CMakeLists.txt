mainstay_plugin(filesystem filesystem.cpp device_use.cpp holders.cpp mount_point.cpp mounts.cpp started.cpp LINK mainstay_plugin_kit)
