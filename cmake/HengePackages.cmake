# Debian packages of the installed components, made by scripts/package: henge-server, henge-cli and libhenge-dev.
#
# Component henge_service holds what only a packaged node has: its unit, its settings in /etc and its user.
set(deploy ${CMAKE_SOURCE_DIR}/deploy)
install(FILES ${deploy}/systemd/henged.service DESTINATION /lib/systemd/system COMPONENT henge_service EXCLUDE_FROM_ALL)
install(FILES ${deploy}/systemd/sysusers.conf DESTINATION /usr/lib/sysusers.d RENAME henge.conf COMPONENT henge_service
        EXCLUDE_FROM_ALL)
install(FILES ${deploy}/systemd/tmpfiles.conf DESTINATION /usr/lib/tmpfiles.d RENAME henge.conf COMPONENT henge_service
        EXCLUDE_FROM_ALL)
install(FILES ${deploy}/debian/henge.toml DESTINATION /etc/henge COMPONENT henge_service EXCLUDE_FROM_ALL)
install(FILES ${deploy}/debian/logrotate DESTINATION /etc/logrotate.d RENAME henged COMPONENT henge_service
        EXCLUDE_FROM_ALL)

# Only the targets that scripts/package names are built.
set(CMAKE_SKIP_INSTALL_ALL_DEPENDENCY ON)
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_DIRECTORY ${CMAKE_BINARY_DIR}/packages)
set(CPACK_PACKAGE_CONTACT "The Henge authors <henge@example.org>")
set(CPACK_STRIP_FILES ON)
set(CPACK_SET_DESTDIR ON)  # for the files in /etc
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_COMPONENTS_ALL henge_server henge_service henge_cli henge_sdk)

# henge_package(NAME GROUP SECTION ... SUMMARY ... DESCRIPTION ... COMPONENTS ...): one package.
function(henge_package name)
  cmake_parse_arguments(ARG "" "SECTION;SUMMARY;DESCRIPTION;DEPENDS" "COMPONENTS" ${ARGN})
  string(TOUPPER ${name} group)
  foreach(component IN LISTS ARG_COMPONENTS)
    string(TOUPPER ${component} upper)
    set(CPACK_COMPONENT_${upper}_GROUP ${name} PARENT_SCOPE)
  endforeach()
  set(CPACK_DEBIAN_${group}_PACKAGE_NAME ${name} PARENT_SCOPE)
  set(CPACK_DEBIAN_${group}_PACKAGE_SECTION ${ARG_SECTION} PARENT_SCOPE)
  set(CPACK_DEBIAN_${group}_PACKAGE_DEPENDS "${ARG_DEPENDS}" PARENT_SCOPE)
  set(CPACK_DEBIAN_${group}_DESCRIPTION "${ARG_SUMMARY}\n${ARG_DESCRIPTION}" PARENT_SCOPE)
  # Debian wants the licences and the list of changes of each package.
  list(GET ARG_COMPONENTS 0 component)
  install(FILES ${CMAKE_SOURCE_DIR}/deploy/debian/copyright ${CMAKE_BINARY_DIR}/packages/changelog.gz
          DESTINATION /usr/share/doc/${name} COMPONENT ${component}_documents EXCLUDE_FROM_ALL)
  string(TOUPPER ${component}_documents upper)
  set(CPACK_COMPONENT_${upper}_GROUP ${name} PARENT_SCOPE)
  set(CPACK_COMPONENTS_ALL ${CPACK_COMPONENTS_ALL} ${component}_documents PARENT_SCOPE)
endfunction()

# The unit's ExecReload runs the kill of procps.
henge_package(henge-server SECTION database COMPONENTS henge_server henge_service
  SUMMARY "node of a distributed key-value store"
  DESCRIPTION "Henge takes writes while nodes are down or cut off. An acknowledged write is on\nthe disks of a quorum."
  DEPENDS "procps, systemd | systemd-standalone-sysusers, systemd | systemd-standalone-tmpfiles")
henge_package(henge-cli SECTION database COMPONENTS henge_cli
  SUMMARY "command for clusters of Henge"
  DESCRIPTION "Reads and writes keys, and shows and changes a cluster of the key-value store\nHenge.")
# CMake can't find gRPC unless the programs of protobuf-compiler-grpc are there.
henge_package(libhenge-dev SECTION libdevel COMPONENTS henge_sdk
  SUMMARY "C++ library for clients of Henge"
  DESCRIPTION "The client library of the key-value store Henge, and the Protobuf files of its\ninterface for other languages."
  DEPENDS "libgrpc++-dev, libabsl-dev, libprotobuf-dev, libssl-dev, libxxhash-dev, pkg-config, protobuf-compiler-grpc")
set(CPACK_DEBIAN_HENGE-SERVER_PACKAGE_RECOMMENDS henge-cli)
set(CPACK_DEBIAN_HENGE-SERVER_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_HENGE-CLI_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_HENGE-SERVER_PACKAGE_CONTROL_EXTRA ${deploy}/debian/postinst ${deploy}/debian/prerm
    ${deploy}/debian/postrm ${deploy}/debian/conffiles)

# The list of changes, in Debian's form and the same at each build.
file(WRITE ${CMAKE_BINARY_DIR}/packages/changelog
     "henge (${PROJECT_VERSION}) stable; urgency=medium\n\n  * See CHANGELOG.md of the sources.\n\n"
     " -- ${CPACK_PACKAGE_CONTACT}  Thu, 01 Jan 2026 00:00:00 +0000\n")
execute_process(COMMAND gzip -9nf ${CMAKE_BINARY_DIR}/packages/changelog COMMAND_ERROR_IS_FATAL ANY)

include(CPack)
