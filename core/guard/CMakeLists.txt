mainstay_library(guard
  beside.cpp
  brand.cpp
  clearing.cpp
  client.cpp
  directories.cpp
  detached.cpp
  guard.cpp
  keeper.cpp
  launch.cpp
  log_file.cpp
  own_path.cpp
  package_end.cpp
  package_groups.cpp
  process.cpp
  process_table.cpp
  process_tree.cpp
  record.cpp
  reset.cpp
  service.cpp
  service_manager.cpp
  timely_reader.cpp
  watchdog.cpp
  writers.cpp
  LINK mainstay_model)
mainstay_program(mainstay-guard main.cpp LINK mainstay_guard)
