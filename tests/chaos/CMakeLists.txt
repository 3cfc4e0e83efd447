# Faults under load. Each is a Drill of tools/chaos, or one that the test writes in the same form (own_drill.h).
henge_test(henged_fault_test SOURCES henged_fault_test.cc henged_lock_fault_test.cc henged_update_fault_test.cc
  henged_redis_fault_test.cc
  DEPS henge_fault_run henge_chaos LABELS chaos TIMEOUT 180)
henge_benchmark(henge-upgrade PCH henge_test_pch SOURCES henge_upgrade_main.cc
  DEPS henge_fault_run henge_chaos)

# The loads of scripts/measure/overload.
henge_benchmark(henge-flood COLD PCH henge_grpc_pch SOURCES henge_flood_main.cc flood.cc
  DEPS henge_chaos henge_bench absl::str_format)
henge_benchmark(henge-crowd COLD PCH henge_grpc_pch SOURCES henge_crowd_main.cc
  DEPS henge_chaos henge_client henge_process henge_model CLI11::CLI11 OpenSSL::SSL absl::str_format)

# Kill -9 of a writer on a real data directory, in a loop.
henge_program(store_kill COLD SOURCES store_kill_main.cc store_kill_writer.cc
  DEPS henge_storage henge_real)
add_test(NAME store_kill COMMAND store_kill --kills 500)
add_test(NAME store_kill_catches_an_early_ack COMMAND store_kill --kills 60 --plant-early-ack)
set_tests_properties(store_kill store_kill_catches_an_early_ack PROPERTIES LABELS chaos TIMEOUT 300)
