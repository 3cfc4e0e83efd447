# The bytes that each release writes to disk and to the wire, and a test that this release reads them all.
henge_test_library(henge_golden_formats SOURCES disk_formats.cc message_formats.cc typed_disk_formats.cc
  typed_message_formats.cc site_formats.cc notice_formats.cc
  DEPS henge_node henge_wire henge_peer_framing henge_coordinator henge_replica_fakes)
henge_test(golden_test SOURCES golden_test.cc DEPS henge_golden_formats)
target_compile_definitions(golden_test PRIVATE GOLDEN_FOLDER="${CMAKE_CURRENT_SOURCE_DIR}")
