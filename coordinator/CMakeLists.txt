file(GLOB_RECURSE COORDINATOR_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_coordinator SOURCES ${COORDINATOR_SOURCES}
  DEPS henge_runtime henge_redis henge_sequencer_model henge_replica_model henge_storage_model
       absl::status absl::statusor absl::strings absl::inlined_vector absl::flat_hash_map)
