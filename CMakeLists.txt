cmake_minimum_required(VERSION 4.4)
project(mainstay VERSION 0.1.0 LANGUAGES C CXX)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR}/cmake)
include(GNUInstallDirs)
include(MainstayCompiler)
include(MainstayOptions)
include(MainstayRuntime)
include(MainstayDependencies)
include(MainstayTargets)
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME node)

enable_testing()
add_subdirectory(core)
add_subdirectory(plugins)
add_subdirectory(resources)
add_subdirectory(tests)

mainstay_unit(mainstay.service node)
mainstay_unit(mainstay-arbitrator.service arbitrator)
install(FILES cmake/mainstay-resources.target DESTINATION lib/systemd/system)
install(FILES cmake/mainstay-sessions.conf DESTINATION lib/systemd/system/session-.scope.d)
install(FILES cmake/mainstay-sessions.conf DESTINATION lib/systemd/system/run-.scope.d)
install(FILES cmake/mainstay-logind.conf DESTINATION ${CMAKE_INSTALL_DATADIR}/dbus-1/system.d)
install(PROGRAMS cmake/service-steps DESTINATION lib/mainstay)
mainstay_manual(mainstayd node)
mainstay_manual(mainstay-guard node)
mainstay_manual(mainstay-plugin-host node)
mainstay_manual(cmrunserv node cmhaltserv cmmodnet cmsetresource cmgetresource cmgetpkgenv cmstartres cmstopres
  cmsleep cmversion)
mainstay_manual(mainstay-arbitrator arbitrator)
mainstay_manual(cmviewcl node cmgetconf cmeval cmrunpkg cmhaltpkg cmmodpkg cmrunnode cmhaltnode cmruncl cmhaltcl
  cmquerycl cmmakepkg cmcheckconf cmapplyconf cmdeleteconf)
install(DIRECTORY examples docs DESTINATION ${CMAKE_INSTALL_DOCDIR} USE_SOURCE_PERMISSIONS
  REGEX /examples/plugins$ EXCLUDE)  # these come with the headers
include(MainstayPackages)
