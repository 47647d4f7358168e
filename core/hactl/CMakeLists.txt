mainstay_library(hactl
  cli.cpp
  command.cpp
  commands.cpp
  commands_arbitrator.cpp
  commands_cluster.cpp
  commands_condition.cpp
  commands_convert.cpp
  commands_files.cpp
  commands_init.cpp
  commands_invite.cpp
  commands_join.cpp
  commands_key.cpp
  commands_members.cpp
  commands_node.cpp
  commands_plugin_try.cpp
  commands_plugins.cpp
  commands_quorum.cpp
  commands_report.cpp
  commands_simulate.cpp
  connection.cpp
  console.cpp
  convert/convert.cpp
  convert/draft.cpp
  convert/from_ha_cf.cpp
  convert/from_haresources.cpp
  convert/from_keepalived.cpp
  convert/from_serviceguard.cpp
  convert/keepalived_syntax.cpp
  fields.cpp
  first_file.cpp
  help.cpp
  invitation.cpp
  join_port.cpp
  keyword_help.cpp
  letting_in.cpp
  moment.cpp
  one_change.cpp
  options.cpp
  own_host.cpp
  own_machine.cpp
  render_check.cpp
  render_condition.cpp
  render_forecast.cpp
  render_history.cpp
  render_status.cpp
  script_commands.cpp
  setting_up.cpp
  suggest.cpp
  LINK mainstay_model mainstay_runtime mainstay_arbitrator Boost::program_options nlohmann_json::nlohmann_json PkgConfig::SODIUM)
add_subdirectory(serviceguard)
mainstay_small(mainstay_hactl)
mainstay_program(hactl main.cpp LINK mainstay_hactl mainstay_hactl_serviceguard)
target_compile_definitions(hactl PRIVATE MAINSTAY_VERSION="${PROJECT_VERSION}")
# hactl is started often: it loads only the libraries it uses.
target_link_options(hactl PRIVATE -Wl,--as-needed)
# What Serviceguard's control scripts call; sbin is on their PATH.
foreach(name cmrunserv cmhaltserv cmmodnet cmsetresource cmgetresource cmgetpkgenv cmstartres cmstopres cmsleep
    cmversion)
  add_custom_command(TARGET hactl POST_BUILD
    COMMAND ${CMAKE_COMMAND} -E create_symlink hactl ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${name})
  install(FILES ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${name} DESTINATION ${CMAKE_INSTALL_SBINDIR})
endforeach()
# What Serviceguard's administrators type.
foreach(name cmviewcl cmgetconf cmeval cmrunpkg cmhaltpkg cmmodpkg cmrunnode cmhaltnode cmruncl cmhaltcl
    cmquerycl cmmakepkg cmcheckconf cmapplyconf cmdeleteconf)
  add_custom_command(TARGET hactl POST_BUILD
    COMMAND ${CMAKE_COMMAND} -E create_symlink hactl ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${name})
  install(FILES ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${name} DESTINATION ${CMAKE_INSTALL_SBINDIR})
endforeach()
install(FILES completion/hactl.bash DESTINATION share/bash-completion/completions RENAME hactl)
install(FILES completion/_hactl DESTINATION share/zsh/vendor-completions)
install(FILES completion/hactl.fish DESTINATION share/fish/vendor_completions.d)
# By what is in the program's own table.
add_custom_command(TARGET hactl POST_BUILD
  COMMAND ${CMAKE_COMMAND} -E env ASAN_OPTIONS=detect_leaks=0 $<TARGET_FILE:hactl> manual-page | gzip -9 -n > ${CMAKE_CURRENT_BINARY_DIR}/hactl.8.gz)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/hactl.8.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man8)
