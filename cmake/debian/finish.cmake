# CPack runs this between installing and packing. It adds the files that only a Debian package has.
set(here ${CMAKE_CURRENT_LIST_DIR})
function(add_file source component path)
  configure_file(${here}/${source} ${CPACK_TEMPORARY_DIRECTORY}/${component}/${path} COPYONLY NO_SOURCE_PERMISSIONS)
endfunction()

foreach(component node arbitrator dev)
  string(TOUPPER ${component} upper)
  set(doc usr/share/doc/${CPACK_DEBIAN_${upper}_PACKAGE_NAME})
  add_file(copyright ${component} ${doc}/copyright)
  add_file(changelog ${component} ${doc}/changelog)
  execute_process(COMMAND gzip -9 -n ${CPACK_TEMPORARY_DIRECTORY}/${component}/${doc}/changelog
    COMMAND_ERROR_IS_FATAL ANY)
endforeach()
add_file(needrestart.conf node etc/needrestart/conf.d/mainstay.conf)
