mainstay_library(arbitrator
  client.cpp
  disk_claim.cpp
  disk_device.cpp
  message.cpp
  records.cpp
  request.cpp
  sectors.cpp
  service.cpp
  LINK mainstay_consensus mainstay_secret PkgConfig::SODIUM)
mainstay_small(mainstay_arbitrator)
mainstay_program(mainstay-arbitrator main.cpp LINK mainstay_arbitrator COMPONENT arbitrator)
