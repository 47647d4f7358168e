# The guard finds these beside its own folder, also in a build.
foreach(name cmcluster.conf hpux.sh hpux-sh utils.sh)
  configure_file(${name} ${CMAKE_BINARY_DIR}/lib/mainstay/serviceguard/${name} COPYONLY)
endforeach()
install(FILES cmcluster.conf hpux.sh utils.sh DESTINATION lib/mainstay/serviceguard)
install(PROGRAMS hpux-sh DESTINATION lib/mainstay/serviceguard)
