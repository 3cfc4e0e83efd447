# What a front end without gRPC is made of.
henge_test(frontend_test SOURCES pipeline_test.cc line_server.cc line_server_test.cc
  DEPS henge_frontend henge_replica_fakes henge_real OpenSSL::SSL LABELS threads)
