mainstay_plugin(event-ups-nut ups_nut.cpp listener.cpp nut_client.cpp LINK mainstay_plugin_kit Threads::Threads)
