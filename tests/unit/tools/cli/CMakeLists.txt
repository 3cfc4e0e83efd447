file(GLOB_RECURSE CLI_TESTS CONFIGURE_DEPENDS *_test.cc)
henge_test(cli_test SOURCES ${CLI_TESTS} DEPS henge_cli henge_fake_node ZLIB::ZLIB LABELS unit-grpc)
