henge_program(henged COLD SOURCES henged.cc
  DEPS henge_node_grpc henge_config henge_guide absl::synchronization Henge::allocator)
