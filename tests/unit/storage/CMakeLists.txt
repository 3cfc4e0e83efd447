henge_test_library(henge_storage_test_support SOURCES test_support.cc DEPS henge_storage henge_sim_seams)
file(GLOB STORAGE_TEST_SOURCES CONFIGURE_DEPENDS *_test.cc)
henge_test(storage_test SOURCES ${STORAGE_TEST_SOURCES} DEPS henge_storage_test_support henge_real LABELS threads)
add_subdirectory(backup)
