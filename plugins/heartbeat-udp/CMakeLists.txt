mainstay_plugin(heartbeat-udp heartbeat_udp.cpp interface.cpp LINK mainstay_plugin_kit Threads::Threads)
