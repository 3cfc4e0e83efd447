add_executable(henged henged.cc)
target_link_libraries(henged PRIVATE henge_node_grpc henge_config henge_guide absl::synchronization Henge::allocator)
