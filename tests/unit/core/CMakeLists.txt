# core/: values, their formats, and the code that needs only the seams.
file(GLOB CORE_TESTS CONFIGURE_DEPENDS base/*_test.cc model/*_test.cc runtime/*_test.cc terms/*_test.cc
     cache/*_test.cc sites/*_test.cc types/*_test.cc watch/*_test.cc)
file(GLOB CORE_MODELS CONFIGURE_DEPENDS model_checks/*.cc)
henge_test(core_test SOURCES ${CORE_TESTS} DEPS henge_coordinator henge_site_model henge_membership_model henge_node_model)
henge_test(core_model_test OPTIMIZED SOURCES ${CORE_MODELS} DEPS henge_runtime henge_membership_model henge_replica_model
  LABELS model TIMEOUT 300)
