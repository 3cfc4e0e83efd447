file(GLOB MEMBERSHIP_TESTS CONFIGURE_DEPENDS *_test.cc)
list(FILTER MEMBERSHIP_TESTS EXCLUDE REGEX "/move_model_test")
henge_test(membership_test SOURCES state_rig.cc ${MEMBERSHIP_TESTS} DEPS henge_membership henge_replica_fakes)
# Some ten million states.
henge_test(move_model_test OPTIMIZED SOURCES move_model.cc move_model_test.cc DEPS henge_membership LABELS model TIMEOUT 300)
