henge_test(node_grpc_test SOURCES listener_test.cc oversize_watch_test.cc own_name_test.cc reset_watch_test.cc
  unread_replies_test.cc DEPS henge_node_grpc)
henge_test(link_port_test SOURCES link_port_test.cc DEPS henge_node_links henge_clusters OpenSSL::SSL LABELS unit-grpc)
