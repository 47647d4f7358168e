mainstay_plugin(relocatable-ip relocatable_ip.cpp address.cpp kernel.cpp packets.cpp announcer.cpp probe.cpp
  former_addresses.cpp LINK mainstay_plugin_kit PkgConfig::LIBNL_ROUTE Threads::Threads)
