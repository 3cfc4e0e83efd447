# The decisions of the SDK that need no input or output. The simulator links them, too, and has no gRPC.
henge_library(henge_client_decisions SOURCES src/calls/retry_policy.cc src/calls/update_plan.cc
              DEPS absl::status absl::statusor absl::strings)
target_include_directories(henge_client_decisions PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>
                           $<INSTALL_INTERFACE:include>)

# The SDK. Its public headers are in include/; they need neither gRPC nor protobuf.
file(GLOB_RECURSE CLIENT_SOURCES CONFIGURE_DEPENDS src/*.cc)
list(FILTER CLIENT_SOURCES EXCLUDE REGEX "/(retry_policy|update_plan)\\.cc$")
henge_library(henge_client PCH henge_grpc_pch SOURCES ${CLIENT_SOURCES} DEPS absl::status absl::statusor absl::strings
              PRIVATE_DEPS henge_client_decisions henge_tls henge_names henge_model henge_proto_grpc absl::any_invocable absl::flat_hash_map absl::function_ref)
target_include_directories(henge_client PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>
                           $<INSTALL_INTERFACE:include>)
