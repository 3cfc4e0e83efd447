# Nodes, clusters and clients for the tests on real processes.
henge_test_library(henge_chaos SOURCES henged_process.cc henged_cluster.cc raw_client.cc
  checked_load.cc idle_crowd.cc update_load.cc
  DEPS henge_clusters henge_node_grpc henge_proto_grpc henge_client henge_tls OpenSSL::SSL)
target_compile_definitions(henge_chaos PRIVATE HENGED_BINARY="$<TARGET_FILE:henged>")
add_dependencies(henge_chaos henged)
