mainstay_library(units bus.cpp holding.cpp known_settings.cpp lacks.cpp parts.cpp rights.cpp settings.cpp
  LINK mainstay_paths PkgConfig::SYSTEMD)
mainstay_small(mainstay_units)
