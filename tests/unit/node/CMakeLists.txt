# The node, its settings and wire format.
file(GLOB NODE_TESTS CONFIGURE_DEPENDS *_test.cc)
henge_test(node_test SOURCES ${NODE_TESTS} DEPS henge_node henge_config henge_wire henge_replica_fakes
  henge_storage_test_support)
add_subdirectory(server)
add_subdirectory(guide)
add_subdirectory(frontend/console)
add_subdirectory(frontend/http)
add_subdirectory(frontend/resp)
