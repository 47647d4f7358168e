mainstay_plugin(heartbeat-serial heartbeat_serial.cpp frame.cpp line.cpp LINK mainstay_plugin_kit)
# The thread of a port may outlive its link, so the code has to stay loaded.
target_link_options(heartbeat-serial PRIVATE -Wl,-z,nodelete)
