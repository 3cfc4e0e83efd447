# Below the seams: threads, sockets and locks around a node.

# The code that every front end needs. Only henge_tls links gRPC, and a front end without gRPC never calls that part.
file(GLOB FRONTEND_SOURCES CONFIGURE_DEPENDS listeners/*.cc access/*.cc)
henge_library(henge_frontend SOURCES ${FRONTEND_SOURCES} DEPS henge_node henge_real henge_tls Threads::Threads)

# The peer framing is a library of its own, so that the fuzzer can link it without gRPC.
henge_library(henge_peer_framing SOURCES ../peer/peer_framing.cc DEPS henge_wire)

# The streams of clients and peers: the path of every request.
file(GLOB STREAM_SOURCES CONFIGURE_DEPENDS ../rpc/*.cc ../peer/*.cc ../frontend/grpc/client_*.cc
     ../frontend/grpc/call_identity.cc)
list(FILTER STREAM_SOURCES EXCLUDE REGEX "/peer_framing[.]cc$")
file(GLOB COMPAT_SOURCES CONFIGURE_DEPENDS ../grpc_compat/*.cc)
henge_library(henge_node_streams PCH henge_grpc_pch SOURCES ${COMPAT_SOURCES} ${STREAM_SOURCES}
  DEPS henge_frontend henge_names henge_peer_framing henge_proto_grpc gRPC::grpc++ PRIVATE_DEPS nlohmann_json::nlohmann_json)

# The links to other sites.
file(GLOB LINK_SOURCES CONFIGURE_DEPENDS ../peer/links/*.cc)
henge_library(henge_node_links PCH henge_grpc_pch SOURCES ${LINK_SOURCES} DEPS henge_node_streams
  PRIVATE_DEPS PkgConfig::ZSTD)

# The operators' calls, and the code that assembles the process.
file(GLOB PROCESS_SOURCES CONFIGURE_DEPENDS ../frontend/grpc/*.cc ../frontend/grpc/orders/*.cc ../frontend/grpc/relay/*.cc
     startup/*.cc health/*.cc process/*.cc)
list(REMOVE_ITEM PROCESS_SOURCES ${STREAM_SOURCES})
henge_library(henge_node_grpc COLD PCH henge_grpc_pch SOURCES ${PROCESS_SOURCES}
  DEPS henge_node_streams henge_node_links henge_node_backup henge_config henge_guide henge_http henge_resp
       henge_memcached henge_real
  PRIVATE_DEPS gRPC::grpc++_reflection)

add_subdirectory(henged)
