henge_test(henged_test SOURCES henged_single_test.cc henged_cluster_test.cc henged_bad_input_test.cc henged_damage_test.cc
          henged_gossip_test.cc henged_state_test.cc henged_bad_peer_test.cc henged_bad_hint_test.cc
          henged_access_test.cc henged_recover_test.cc henged_client_test.cc henged_dial_test.cc henged_expiry_test.cc henged_files_test.cc
          henged_cut_test.cc henged_health_test.cc henged_log_test.cc henged_moves_test.cc henged_settings_test.cc
          henged_ticket_test.cc henged_tls_test.cc henged_update_test.cc henged_volumes_test.cc
          henge_command_test.cc ../harness/tcp_proxy_test.cc
  DEPS henge_chaos henge_client henge_cli henge_tls OpenSSL::SSL LABELS cluster TIMEOUT 120)
target_compile_definitions(henged_test PRIVATE HENGE_BINARY="$<TARGET_FILE:henge>")
add_dependencies(henged_test henge)
henge_test(henged_reload_test SOURCES henged_certificates_test.cc henged_restart_check_test.cc henged_join_test.cc
  DEPS henge_chaos henge_client henge_cli henge_tls OpenSSL::Crypto LABELS cluster TIMEOUT 120)
henge_test(henged_backup_test SOURCES henged_backup_test.cc DEPS henge_chaos henge_client henge_cli LABELS long TIMEOUT 120)
henge_test(henged_full_disk_test SOURCES henged_full_disk_test.cc DEPS henge_chaos PkgConfig::HTTPLIB LABELS long TIMEOUT 120)
target_compile_definitions(henged_full_disk_test PRIVATE HENGED_BINARY="$<TARGET_FILE:henged>")
henge_test(henged_name_test SOURCES henged_name_test.cc DEPS henge_chaos LABELS cluster TIMEOUT 120)
target_compile_definitions(henged_name_test PRIVATE HENGED_BINARY="$<TARGET_FILE:henged>")

# The scale command of this test starts and ends real nodes.
henge_test(henged_autoscale_test SOURCES henged_autoscale_test.cc DEPS henge_chaos henge_client
  LABELS long TIMEOUT 180)
target_compile_definitions(henged_autoscale_test PRIVATE HENGED_BINARY="$<TARGET_FILE:henged>"
                                                         HENGE_BINARY="$<TARGET_FILE:henge>")
add_dependencies(henged_autoscale_test henge)
