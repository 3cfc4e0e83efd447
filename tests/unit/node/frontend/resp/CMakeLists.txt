file(GLOB RESP_TESTS CONFIGURE_DEPENDS *_test.cc)
henge_test(resp_test SOURCES ${RESP_TESTS} DEPS henge_resp)
