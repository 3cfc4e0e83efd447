file(GLOB COMMAND_TESTS CONFIGURE_DEPENDS *_test.cc)
henge_test(commands_test SOURCES ${COMMAND_TESTS} DEPS henge_redis)
