# Runs at installation, because only then the prefix is known. `unit` names the file, `scratch` is a folder to work in.
get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}" ABSOLUTE)
configure_file(${CMAKE_CURRENT_LIST_DIR}/${unit}.in ${scratch}/${unit} @ONLY)
file(REMOVE "$ENV{DESTDIR}${prefix}/lib/systemd/system/${unit}")  # file(INSTALL) compares times only
file(INSTALL ${scratch}/${unit} DESTINATION "${prefix}/lib/systemd/system")

# systemd forgets the file of a unit that is masked while it runs, but it still reads the drop-ins. So a drop-in repeats
# the settings that an orderly stop needs.
if(unit STREQUAL "mainstay.service")
  set(kept "After|Before|Conflicts|Type|ExecStop|KillMode|TimeoutStopSec|Delegate")
  file(STRINGS ${scratch}/${unit} lines REGEX "^(.Unit.$|.Service.$|(${kept})=)")
  list(JOIN lines "\n" text)
  string(REPLACE "ExecStop=" "ExecStop=\nExecStop=" text "${text}")  # the empty one keeps it from running twice
  set(drop_in 00-when-masked.conf)
  file(WRITE ${scratch}/${drop_in} "# These lines of ${unit} still count if it is masked while it runs.\n${text}\n")
  file(REMOVE "$ENV{DESTDIR}${prefix}/lib/systemd/system/${unit}.d/${drop_in}")
  file(INSTALL ${scratch}/${drop_in} DESTINATION "${prefix}/lib/systemd/system/${unit}.d")
endif()
