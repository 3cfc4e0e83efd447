file(GLOB HISTORY_TESTS CONFIGURE_DEPENDS *_test.cc)
henge_test(history_test SOURCES ${HISTORY_TESTS} DEPS henge_histories)
