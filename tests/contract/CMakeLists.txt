# One suite over both implementations of each seam. Each transport has its own binary: transport_contract.cc with the
# file that defines MakeTransportWorld().
henge_test(seams_contract_test
  SOURCES executor_contract_test.cc clock_contract_test.cc random_contract_test.cc batch_worker_contract_test.cc
          tracer_contract_test.cc
  DEPS henge_real henge_sim_seams LABELS threads)
henge_test(sim_transport_contract_test SOURCES transport_contract.cc sim_transport_world.cc
  DEPS henge_sim_seams LABELS contract)
henge_test_library(henge_socket_member SOURCES socket_member.cc DEPS henge_node_streams henge_real henge_sim_seams)
henge_test(peer_stream_contract_test SOURCES peer_stream_test.cc DEPS henge_socket_member LABELS contract-grpc)
henge_test(socket_transport_contract_test SOURCES transport_contract.cc socket_transport_world.cc peer_sockets_test.cc
  large_frames_test.cc peer_link_test.cc
  DEPS henge_socket_member LABELS threads)
henge_test(file_system_contract_test SOURCES file_system_contract_test.cc
  DEPS henge_sim_seams LABELS contract)
