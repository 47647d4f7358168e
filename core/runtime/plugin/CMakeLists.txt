mainstay_library(plugin
  schema.cpp
  loader.cpp
  wire.cpp
  describe.cpp
  in_children.cpp
  trial.cpp
  instance.cpp
  heartbeat_link.cpp
  host_client.cpp
  user_door.cpp
  LINK mainstay_model mainstay_paths mainstay_sdk Boost::headers ${CMAKE_DL_LIBS})

mainstay_small(mainstay_plugin)
mainstay_program(mainstay-plugin-host host.cpp host_main.cpp
  LINK mainstay_plugin Threads::Threads)
mainstay_small(mainstay-plugin-host)
