mainstay_library(sim
  actors.cpp
  answers.cpp
  certifier.cpp
  changes.cpp
  checks.cpp
  configuration.cpp
  faults.cpp
  links.cpp
  minimise.cpp
  mutation.cpp
  scripts.cpp
  seed.cpp
  servers.cpp
  sizes.cpp
  versions.cpp
  world.cpp
  LINK mainstay_node)
