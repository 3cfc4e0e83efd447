henge_test(sim_runtime_test
  SOURCES checkers_test.cc linearizable_checker_test.cc lww_checker_test.cc monitor_test.cc move_watch_test.cc
          sim_client_test.cc sim_clock_test.cc sim_disk_test.cc sim_executor_test.cc sim_network_test.cc sim_process_test.cc
          sim_scheduler_test.cc state_watch_test.cc sim_tracer_test.cc sim_worker_test.cc update_workload_test.cc
          wall_log_test.cc shrink_test.cc shop_ledgers_test.cc DEPS henge_sim_search)
