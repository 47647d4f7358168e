# Plugins that run programs or mount use the same rules as the guard.
mainstay_library(paths elf_needs.cpp overlay.cpp own_path.cpp writers.cpp LINK mainstay_base)
mainstay_small(mainstay_paths)

mainstay_library(guard
  as_user.cpp
  beside.cpp
  brand.cpp
  clearing.cpp
  client.cpp
  daemon_watch.cpp
  directories.cpp
  detached.cpp
  environments.cpp
  guard.cpp
  keeper.cpp
  launch.cpp
  log_file.cpp
  lookout.cpp
  node_end.cpp
  orphans.cpp
  package_end.cpp
  package_groups.cpp
  pipe_reader.cpp
  process.cpp
  process_table.cpp
  process_tree.cpp
  record.cpp
  reserved_port.cpp
  reset.cpp
  reset_note.cpp
  script_start.cpp
  service.cpp
  service_manager.cpp
  strangers.cpp
  timely_reader.cpp
  watchdog.cpp
  LINK mainstay_paths)
mainstay_small(mainstay_guard)
mainstay_program(mainstay-guard main.cpp LINK mainstay_guard)
