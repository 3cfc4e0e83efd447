# The simulated world. henge_sim_seams: the seams of core/runtime and a file system, over one scheduler. henge_sim_world:
# whole clusters on them, their clients, faults and checkers. A main() lives in a file named *_main.cc.
file(GLOB SIM_SEAMS CONFIGURE_DEPENDS seams/*.cc)
file(GLOB SIM_SOURCES CONFIGURE_DEPENDS checkers/*.cc cluster/*.cc orders/*.cc plain/*.cc ranges/*.cc workloads/*.cc *.cc)
file(GLOB SIM_EVERYTHING CONFIGURE_DEPENDS everything/*.cc messages/*.cc)
list(FILTER SIM_SOURCES EXCLUDE REGEX "_main\\.cc$")
henge_library(henge_sim_seams COLD SOURCES ${SIM_SEAMS} DEPS henge_runtime henge_wire ${HENGE_ROCKSDB}
  PRIVATE_DEPS PkgConfig::XXHASH)
henge_library(henge_sim_world COLD SOURCES ${SIM_SOURCES} DEPS henge_sim_seams henge_storage henge_node henge_node_backup
  PRIVATE_DEPS henge_client_decisions PkgConfig::XXHASH)
henge_library(henge_sim_search COLD SOURCES search/bug_habitat.cc search/shrink.cc ${SIM_EVERYTHING}
  DEPS henge_sim_world)

henge_program(henge-sim COLD SOURCES henge_sim_main.cc
  DEPS henge_sim_search henge_process Henge::allocator)
add_subdirectory(gossip)
add_subdirectory(entropy)
add_subdirectory(growth)
add_subdirectory(sites)
