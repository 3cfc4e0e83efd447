# Below the seams: gRPC threads, streams and locks, and the process around a node.
file(GLOB NODE_GRPC_SOURCES CONFIGURE_DEPENDS ../grpc_compat/*.cc ../rpc/*.cc ../peer/*.cc ../frontend/grpc/*.cc
     listeners/*.cc access/*.cc startup/*.cc health/*.cc process/*.cc)
henge_library(henge_node_grpc PCH henge_grpc_pch SOURCES ${NODE_GRPC_SOURCES}
  DEPS henge_node henge_node_backup henge_config henge_guide henge_http henge_tls henge_real henge_wire henge_proto_grpc henge_runtime gRPC::grpc++ Threads::Threads
  PRIVATE_DEPS gRPC::grpc++_reflection nlohmann_json::nlohmann_json)
add_subdirectory(henged)
