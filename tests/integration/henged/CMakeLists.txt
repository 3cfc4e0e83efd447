set(LONG_TESTS henged_autoscale_test.cc henged_backup_test.cc henged_full_disk_test.cc)
file(GLOB HENGED_TESTS CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.cc)
list(REMOVE_ITEM HENGED_TESTS ${LONG_TESTS})

henge_test(henged_test SOURCES ${HENGED_TESTS} ../harness/tcp_proxy_test.cc
  DEPS henge_chaos henge_client henge_cli henge_socket_member henge_tls OpenSSL::SSL LABELS cluster TIMEOUT 120)
henge_test(henged_long_test SOURCES ${LONG_TESTS}
  DEPS henge_chaos henge_client henge_cli PkgConfig::HTTPLIB LABELS long TIMEOUT 180)
foreach(test henged_test henged_long_test)
  target_compile_definitions(${test} PRIVATE HENGED_BINARY="$<TARGET_FILE:henged>" HENGE_BINARY="$<TARGET_FILE:henge>")
  add_dependencies(${test} henge)
endforeach()
