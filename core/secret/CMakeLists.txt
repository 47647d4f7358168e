mainstay_library(secret box.cpp key.cpp LINK mainstay_base PkgConfig::SODIUM)
