# Programs that measure one part of a request alone, where a run of a cluster is too noisy.
henge_benchmark(henge-request-cost SOURCES request_cost_main.cc
  DEPS henge_node henge_real)

henge_benchmark(henge-store-cost SOURCES store_cost_main.cc
  DEPS henge_storage henge_real)
