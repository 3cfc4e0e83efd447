# The assignment solver only: what the growth of a cluster costs.
henge_benchmark(henge-growth-sim COLD SOURCES growth_sim_main.cc
  DEPS henge_membership)
