# The tests of the signals start real processes: tests/integration/henged/henged_files_test.cc.
file(GLOB PLATFORM_TESTS CONFIGURE_DEPENDS os/*_test.cc names/*_test.cc net/*_test.cc runtime/*_test.cc s3/*_test.cc)
henge_test(platform_test SOURCES ${PLATFORM_TESTS} DEPS henge_names henge_process henge_real henge_s3 LABELS threads)
add_subdirectory(tls)
