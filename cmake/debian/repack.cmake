# CPack runs this after packing. It mends three things. CPack counts Installed-Size before it takes the debug symbols
# out. Its packages of debug symbols have wrong paths in md5sums and no copyright. And it triggers ldconfig for the C++
# runtime, which is private.
foreach(package ${CPACK_PACKAGE_FILES})
  execute_process(COMMAND sh -ec [[
    dpkg-deb --raw-extract "$0" "$0.open"
    cd "$0.open"
    name=$(sed -n 's/^Package: //p' DEBIAN/control)
    rm -f DEBIAN/triggers
    packing="-Zgzip -z6"  # 1 MB more than xz, but unpacked four times as fast. lintian refuses zstd
    if [ "$name" != "${name%-dbgsym}" ]; then
      mkdir -p usr/share/doc
      ln -s "${name%-dbgsym}" "usr/share/doc/$name"
      find usr -type f -exec md5sum {} + >DEBIAN/md5sums
      packing="-Zgzip -z1"
    fi
    sed -i "s/^Installed-Size:.*/Installed-Size: $(du -sk --apparent-size | cut -f1)/" DEBIAN/control
    dpkg-deb --root-owner-group $packing --build . "$0"
    rm -r "$0.open"]] ${package} COMMAND_ERROR_IS_FATAL ANY)
endforeach()
