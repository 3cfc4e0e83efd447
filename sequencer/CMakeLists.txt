file(GLOB_RECURSE SEQUENCER_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_sequencer SOURCES ${SEQUENCER_SOURCES}
  DEPS henge_commands henge_runtime henge_site_model absl::status absl::statusor absl::strings absl::inlined_vector absl::node_hash_map)
