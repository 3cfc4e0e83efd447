# The decisions of the operators' tools, without a cluster.
file(GLOB TOOL_TESTS CONFIGURE_DEPENDS *_test.cc)
henge_test(cli_tools_test SOURCES ${TOOL_TESTS} DEPS henge_cli ZLIB::ZLIB LABELS unit-grpc)
