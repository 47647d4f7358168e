# Runs at installation, because only then the prefix is known. `unit` names the file, `scratch` is a folder to work in.
get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}" ABSOLUTE)
configure_file(${CMAKE_CURRENT_LIST_DIR}/${unit}.in ${scratch}/${unit} @ONLY)
file(REMOVE "$ENV{DESTDIR}${prefix}/lib/systemd/system/${unit}")  # file(INSTALL) compares times only
file(INSTALL ${scratch}/${unit} DESTINATION "${prefix}/lib/systemd/system")
