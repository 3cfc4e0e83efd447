# cmake --install: the node (component henge_server), the command (henge_cli) and the SDK (henge_sdk). Other projects use
# the SDK by find_package(henge) and the target henge::client. HengePackages.cmake makes Debian packages of the same.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set(HENGE_SDK_TARGETS henge_client henge_client_decisions henge_tls henge_names henge_model henge_base henge_proto_grpc
    henge_proto)
set_target_properties(henge_client PROPERTIES EXPORT_NAME client)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/henge)

install(TARGETS ${HENGE_SDK_TARGETS} EXPORT henge_targets
        ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT henge_sdk)
install(DIRECTORY ${CMAKE_SOURCE_DIR}/client/include/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT henge_sdk)
install(EXPORT henge_targets NAMESPACE henge:: DESTINATION ${package} COMPONENT henge_sdk)
configure_package_config_file(${CMAKE_CURRENT_LIST_DIR}/henge-config.cmake.in ${CMAKE_BINARY_DIR}/henge-config.cmake
                              INSTALL_DESTINATION ${package})
# A program that asks for an earlier release works with this one (docs/guide/upgrade.md).
write_basic_package_version_file(${CMAKE_BINARY_DIR}/henge-config-version.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${CMAKE_BINARY_DIR}/henge-config.cmake ${CMAKE_BINARY_DIR}/henge-config-version.cmake
        DESTINATION ${package} COMPONENT henge_sdk)
# For clients in other languages.
install(FILES ${CMAKE_SOURCE_DIR}/proto/henge/v1/client.proto ${CMAKE_SOURCE_DIR}/proto/henge/v1/admin.proto
        DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/henge/v1 COMPONENT henge_sdk)

install(TARGETS henged RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT henge_server)
install(TARGETS henge RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT henge_cli)
# Nearer to /usr/lib, CPack would take it for a public library, and have the package run ldconfig.
install(TARGETS henge-faults LIBRARY DESTINATION lib/henge/preload COMPONENT henge_cli)

# The built command writes its own completion scripts.
set(completions ${CMAKE_BINARY_DIR}/completions)
file(MAKE_DIRECTORY ${completions})
foreach(shell bash zsh fish)
  add_custom_command(OUTPUT ${completions}/henge.${shell}
                     COMMAND henge completion ${shell} > ${completions}/henge.${shell} DEPENDS henge VERBATIM)
  list(APPEND completion_files ${completions}/henge.${shell})
endforeach()
add_custom_target(henge_completions ALL DEPENDS ${completion_files})
install(FILES ${completions}/henge.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME henge
        COMPONENT henge_cli)
# Debian's zsh looks in vendor-completions below /usr, and in site-functions below /usr/local. No package has the second.
install(FILES ${completions}/henge.zsh DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions RENAME _henge
        COMPONENT henge_cli)
install(FILES ${completions}/henge.zsh DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions RENAME _henge
        COMPONENT henge_cli_local)
install(FILES ${completions}/henge.fish DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d
        COMPONENT henge_cli)

# And the programs write their manual pages.
set(manuals ${CMAKE_BINARY_DIR}/manuals)
file(MAKE_DIRECTORY ${manuals})
foreach(program henge henged)
  add_custom_command(OUTPUT ${manuals}/${program}.1.gz
                     COMMAND ${program} --print-man > ${manuals}/${program}.1
                     COMMAND gzip -9nf ${manuals}/${program}.1 DEPENDS ${program} VERBATIM)
endforeach()
add_custom_target(henge_manuals ALL DEPENDS ${manuals}/henge.1.gz ${manuals}/henged.1.gz)
install(FILES ${manuals}/henge.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT henge_cli)
install(FILES ${manuals}/henged.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT henge_server)

add_dependencies(programs henge_completions henge_manuals ${HENGE_SDK_TARGETS})

install(FILES ${CMAKE_SOURCE_DIR}/LICENSE ${CMAKE_SOURCE_DIR}/NOTICE DESTINATION ${CMAKE_INSTALL_DOCDIR}
        COMPONENT henge_license)
include(${CMAKE_CURRENT_LIST_DIR}/HengePackages.cmake)
