# Real plugins in real mainstay-plugin-host processes, with real parts on the other side.
add_executable(mainstay_plugins_test
  host_process.cpp net_namespace.cpp child.cpp
  host.cpp manual.cpp stonith_exec.cpp notify_exec.cpp heartbeat_udp.cpp relocatable_ip.cpp init_script.cpp
  filesystem.cpp lvm.cpp ocf.cpp
  ${PROJECT_SOURCE_DIR}/resources/ocf/agent_words.cpp
  serial_frame.cpp heartbeat_serial.cpp serial_strip.cpp ups_nut.cpp
  arbitrator_disk.cpp arbitrator_server.cpp
  ${PROJECT_SOURCE_DIR}/plugins/heartbeat-serial/frame.cpp
  ${PROJECT_SOURCE_DIR}/core/guard/reserved_port.cpp
  ${PROJECT_SOURCE_DIR}/resources/lvm/mapped.cpp ${PROJECT_SOURCE_DIR}/resources/lvm/owner.cpp
  ${PROJECT_SOURCE_DIR}/resources/lvm/tools.cpp
  stonith_ipmi.cpp)
target_include_directories(mainstay_plugins_test PRIVATE ${PROJECT_SOURCE_DIR}/resources)
target_link_libraries(mainstay_plugins_test PRIVATE mainstay_plugin mainstay_arbitrator mainstay_plugin_kit mainstay_test_options
  Threads::Threads)
target_compile_definitions(mainstay_plugins_test PRIVATE
  PLUGIN_DIR="${MAINSTAY_PLUGIN_OUTPUT_DIR}" HOST_PROGRAM="$<TARGET_FILE:mainstay-plugin-host>"
  ARBITRATOR_PROGRAM="$<TARGET_FILE:mainstay-arbitrator>"
  SOURCE_DIR="${PROJECT_SOURCE_DIR}")
get_property(plugins GLOBAL PROPERTY MAINSTAY_PLUGINS)
add_dependencies(mainstay_plugins_test mainstay-arbitrator mainstay-plugin-host ${plugins} test-source)
add_test(NAME unit.plugins COMMAND mainstay_plugins_test)
set_tests_properties(unit.plugins PROPERTIES LABELS "unit;plugin" TIMEOUT 300)
