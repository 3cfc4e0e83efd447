# Real processes: the tests start, stop and kill them, and send them bad input.
find_package(Threads REQUIRED)
henge_test_library(henge_chaos SOURCES henged_process.cc henged_cluster.cc proxy_mesh.cc raw_client.cc tcp_proxy.cc
  DEPS henge_node_grpc henge_proto_grpc henge_client henge_tls)
target_compile_definitions(henge_chaos PRIVATE HENGED_BINARY="$<TARGET_FILE:henged>")
add_dependencies(henge_chaos henged)
henge_test(henged_test SOURCES henged_single_test.cc henged_cluster_test.cc henged_bad_input_test.cc henged_damage_test.cc
          henged_gossip_test.cc henged_state_test.cc henged_bad_peer_test.cc henged_bad_hint_test.cc
          henged_access_test.cc henged_recover_test.cc henged_client_test.cc henged_dial_test.cc henged_expiry_test.cc henged_files_test.cc
          henged_cut_test.cc henged_health_test.cc henged_log_test.cc henged_moves_test.cc henged_settings_test.cc
          henged_ticket_test.cc henged_tls_test.cc henged_update_test.cc henged_volumes_test.cc
          henge_command_test.cc idle_crowd.cc tcp_proxy_test.cc update_load.cc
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
henge_test(henged_autoscale_test SOURCES henged_autoscale_test.cc checked_load.cc DEPS henge_chaos henge_client
  LABELS long TIMEOUT 180)
target_compile_definitions(henged_autoscale_test PRIVATE HENGED_BINARY="$<TARGET_FILE:henged>"
                                                         HENGE_BINARY="$<TARGET_FILE:henge>")
add_dependencies(henged_autoscale_test henge)

# Faults under load: a cluster behind proxies, its clients, and the checks of what they saw.
henge_test_library(henge_fault_run SOURCES chaos_load.cc convergence.cc fault_report.cc fault_run.cc final_reads.cc growth_script.cc load_history.cc
          lost_disks.cc paced_load.cc second_recorder.cc topology_orders.cc
  DEPS henge_chaos henge_client henge_sim_world absl::str_format)
henge_test(henged_fault_test SOURCES henged_fault_test.cc henged_update_fault_test.cc load_history_test.cc update_load.cc
  DEPS henge_fault_run LABELS chaos TIMEOUT 180)
add_executable(henge-chaos henge_chaos_main.cc)
target_link_libraries(henge-chaos PRIVATE henge_fault_run)
add_executable(henge-upgrade henge_upgrade_main.cc)
target_link_libraries(henge-upgrade PRIVATE henge_fault_run)
add_executable(henge-reap henge_reap_main.cc)
target_link_libraries(henge-reap PRIVATE henge_fault_run)

# The loads of scripts/measure-overload.
add_executable(henge-flood henge_flood_main.cc flood.cc)
target_link_libraries(henge-flood PRIVATE henge_chaos henge_bench absl::str_format)
add_executable(henge-crowd henge_crowd_main.cc idle_crowd.cc)
target_link_libraries(henge-crowd PRIVATE henge_client henge_process henge_model CLI11::CLI11 OpenSSL::SSL
                      absl::str_format)

# Kill -9 of a writer on a real data directory, in a loop.
add_executable(store_kill store_kill_main.cc store_kill_writer.cc)
target_link_libraries(store_kill PRIVATE henge_storage henge_real)
add_test(NAME store_kill COMMAND store_kill --kills 500)
add_test(NAME store_kill_catches_an_early_ack COMMAND store_kill --kills 60 --plant-early-ack)
set_tests_properties(store_kill store_kill_catches_an_early_ack PROPERTIES LABELS chaos TIMEOUT 300)
