# Debian packages of what is installed, one for each component: ./dev package
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME mainstay)
set(CPACK_PACKAGE_VENDOR Mainstay)
set(CPACK_PACKAGE_CONTACT "Mainstay maintainers <maintainers@mainstay.example>")
set(CPACK_PACKAGE_DIRECTORY ${CMAKE_BINARY_DIR}/packages)
set(CPACK_COMPONENTS_ALL node arbitrator dev)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_SET_DESTDIR ON)  # the units need the real prefix
set(CPACK_INSTALL_PREFIX /usr)  # no program has the prefix compiled in, so any build will do

set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_DEBUGINFO_PACKAGE ON)  # the names of lines and functions in a package of their own
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_COMPRESSION_TYPE zstd)  # the fastest; repack.cmake packs them again

set(debian ${CMAKE_CURRENT_LIST_DIR}/debian)
foreach(part node arbitrator)
  string(TOUPPER ${part} upper)
  set(CPACK_DEBIAN_${upper}_PACKAGE_CONTROL_EXTRA
    ${debian}/${part}/postinst ${debian}/${part}/prerm ${debian}/${part}/postrm ${debian}/${part}/conffiles)
endforeach()
list(APPEND CPACK_DEBIAN_NODE_PACKAGE_CONTROL_EXTRA ${debian}/node/preinst)
set(CPACK_PRE_BUILD_SCRIPTS ${debian}/finish.cmake)
set(CPACK_POST_BUILD_SCRIPTS ${debian}/repack.cmake)

set(CPACK_DEBIAN_NODE_PACKAGE_NAME mainstay)
set(CPACK_DEBIAN_NODE_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_NODE_PACKAGE_DEPENDS ipmitool)
set(CPACK_DEBIAN_NODE_PACKAGE_RECOMMENDS "iputils-arping, mksh")
set(CPACK_COMPONENT_NODE_DESCRIPTION "high-availability cluster: packages fail over once and only once
A few machines watch each other over redundant heartbeat links. When one fails
it is proven dead, and its packages (addresses, scripts, services) run on
another one. This is the service for each node, and hactl to administer it.")

set(CPACK_DEBIAN_ARBITRATOR_PACKAGE_NAME mainstay-arbitrator)
set(CPACK_DEBIAN_ARBITRATOR_PACKAGE_SECTION admin)
set(CPACK_COMPONENT_ARBITRATOR_DESCRIPTION "breaks ties between the halves of Mainstay clusters
Runs on a machine that is no node of the cluster. When two halves lose each
other it lets exactly one of them go on.")

set(CPACK_DEBIAN_DEV_PACKAGE_NAME mainstay-dev)
set(CPACK_DEBIAN_DEV_PACKAGE_SECTION devel)
set(CPACK_DEBIAN_DEV_DEBUGINFO_PACKAGE OFF)
set(CPACK_COMPONENT_DEV_DESCRIPTION "headers to write plugins for Mainstay
Heartbeat transports, fencing devices, resources, event sources, notifiers
and arbitrators are shared libraries behind one small interface.")

include(CPack)
