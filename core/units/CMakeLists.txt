mainstay_library(units rights.cpp settings.cpp LINK mainstay_paths PkgConfig::SYSTEMD)
mainstay_small(mainstay_units)
