file(GLOB TLS_TESTS CONFIGURE_DEPENDS *_test.cc)
henge_test(tls_test SOURCES ${TLS_TESTS} DEPS henge_tls henge_proto_grpc gRPC::grpc++ OpenSSL::SSL LABELS unit-grpc)
