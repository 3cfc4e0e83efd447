henge_test(bench_test
  SOURCES histogram_test.cc key_distribution_test.cc workload_test.cc closed_loop_test.cc open_loop_test.cc
          bench_run_test.cc bench_report_test.cc bench_flags_test.cc
  DEPS henge_bench)
