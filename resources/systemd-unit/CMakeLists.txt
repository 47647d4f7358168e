mainstay_plugin(systemd-unit systemd_unit.cpp unit_family.cpp unit_manager.cpp unit_server.cpp unit_sessions.cpp
  unit_health.cpp unit_hurry.cpp unit_notes.cpp unit_undoing.cpp unit_watch.cpp
  LINK Threads::Threads mainstay_plugin_kit mainstay_units PkgConfig::SYSTEMD)
