# The tests of the signals start real processes: tests/integration/henged/henged_files_test.cc.
file(GLOB PROCESS_TESTS CONFIGURE_DEPENDS os/*_test.cc net/*_test.cc)
henge_test(process_test SOURCES ${PROCESS_TESTS} DEPS henge_process LABELS threads)
# The seams over the operating system.
file(GLOB REAL_TESTS CONFIGURE_DEPENDS runtime/*_test.cc)
henge_test(node_real_test SOURCES ${REAL_TESTS} DEPS henge_real LABELS threads)
add_subdirectory(tls)
