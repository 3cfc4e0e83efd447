# Programs that measure one part of a request alone, where a run of a cluster is too noisy.
henge_benchmark(henge-request-cost SOURCES request_cost_main.cc
  DEPS henge_node henge_real)

henge_benchmark(henge-store-cost SOURCES store_cost_main.cc
  DEPS henge_storage henge_real)

add_library(allocation_counter MODULE EXCLUDE_FROM_ALL allocation_counter.cc)
target_compile_features(allocation_counter PRIVATE cxx_std_20)
target_link_libraries(allocation_counter PRIVATE ${CMAKE_DL_LIBS})
add_dependencies(benchmarks allocation_counter)
henge_benchmark(henge-range-cost COLD SOURCES range_cost_main.cc DEPS henge_client henge_base)
henge_benchmark(henge-waits COLD PCH henge_cli_pch SOURCES waits_main.cc DEPS henge_client henge_resp_client CLI11::CLI11)
henge_benchmark(henge-redis-bench PCH henge_cli_pch SOURCES redis_bench_main.cc redis_target.cc DEPS henge_bench)
henge_benchmark(henge-slow-disk COLD SOURCES slow_disk_main.cc DEPS absl::strings)
henge_benchmark(henge-large-load PCH henge_cli_pch SOURCES large_load_main.cc checked_keys.cc DEPS henge_client henge_bench)
