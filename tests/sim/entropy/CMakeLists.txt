# Measures the cost of anti-entropy by the number of differing records.
henge_benchmark(henge-entropy-sim COLD SOURCES entropy_cost_main.cc
  DEPS henge_sim_world)
