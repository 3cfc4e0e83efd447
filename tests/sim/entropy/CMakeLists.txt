# Measures the cost of anti-entropy by the number of differing records.
henge_program(henge-entropy-sim PCH henge_test_pch SOURCES entropy_cost_main.cc
  DEPS henge_sim_world)
