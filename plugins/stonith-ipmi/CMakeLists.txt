mainstay_plugin(stonith-ipmi stonith_ipmi.cpp bmc.cpp dialogue.cpp knock.cpp bmc_notes.cpp relay.cpp outage.cpp
  LINK mainstay_plugin_kit)
