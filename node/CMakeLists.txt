file(GLOB NODE_SOURCES CONFIGURE_DEPENDS shards/*.cc)
henge_library(henge_node SOURCES ${NODE_SOURCES} 
  DEPS henge_storage henge_coordinator henge_sequencer henge_replica henge_membership henge_wire henge_runtime)
add_subdirectory(backup)
add_subdirectory(frontend/console)
add_subdirectory(frontend/http)
add_subdirectory(config)
add_subdirectory(guide)
add_subdirectory(server)
