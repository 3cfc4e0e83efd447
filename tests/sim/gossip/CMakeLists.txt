# Failure detectors only, without the rest of a node.
henge_library(henge_gossip_sim SOURCES gossip_cluster.cc DEPS henge_runtime henge_membership_model)
henge_benchmark(henge-gossip-sim COLD SOURCES gossip_sim_main.cc
  DEPS henge_gossip_sim)
