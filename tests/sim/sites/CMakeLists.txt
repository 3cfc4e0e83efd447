# Several clusters in one simulated world, and the links between them.
file(GLOB SITES_SIM_SOURCES CONFIGURE_DEPENDS *.cc serial/*.cc)
list(FILTER SITES_SIM_SOURCES EXCLUDE REGEX "_main\\.cc$")
henge_library(henge_sim_sites COLD SOURCES ${SITES_SIM_SOURCES} DEPS henge_sim_world henge_cli_replay henge_redis)
henge_benchmark(henge-sites-sim COLD SOURCES sites_sim_main.cc DEPS henge_sim_sites Henge::allocator)
