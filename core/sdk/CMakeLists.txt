# All that a plugin author sees: headers, installed, including nothing of the rest.
add_library(mainstay_sdk INTERFACE)
target_include_directories(mainstay_sdk INTERFACE
  $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
install(DIRECTORY include/mainstay DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT dev)
install(FILES README.md DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/mainstay-dev COMPONENT dev)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/examples/plugins DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/mainstay-dev/examples
  COMPONENT dev)

# For find_package(Mainstay) and pkg-config.
target_compile_features(mainstay_sdk INTERFACE $<INSTALL_INTERFACE:cxx_std_23>)
set_target_properties(mainstay_sdk PROPERTIES EXPORT_NAME sdk)
install(TARGETS mainstay_sdk EXPORT MainstaySdk COMPONENT dev)
install(EXPORT MainstaySdk NAMESPACE Mainstay:: DESTINATION share/cmake/Mainstay COMPONENT dev)
include(CMakePackageConfigHelpers)
write_basic_package_version_file(MainstayConfigVersion.cmake COMPATIBILITY SameMinorVersion ARCH_INDEPENDENT)
install(FILES MainstayConfig.cmake ${CMAKE_CURRENT_BINARY_DIR}/MainstayConfigVersion.cmake
  DESTINATION share/cmake/Mainstay COMPONENT dev)
configure_file(mainstay.pc.in mainstay.pc @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/mainstay.pc DESTINATION share/pkgconfig COMPONENT dev)
