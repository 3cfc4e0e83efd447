file(GLOB AUTOSCALE_TESTS CONFIGURE_DEPENDS *.cc)
henge_test(autoscale_test SOURCES ${AUTOSCALE_TESTS} DEPS henge_autoscale)
