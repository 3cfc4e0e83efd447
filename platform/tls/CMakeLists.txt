# Certificates: checked, issued, and made into gRPC's credentials. For nodes and for clients.
file(GLOB TLS_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_tls COLD PCH henge_grpc_pch SOURCES ${TLS_SOURCES} DEPS henge_base absl::status absl::statusor
              PRIVATE_DEPS gRPC::grpc++ OpenSSL::Crypto OpenSSL::SSL)
