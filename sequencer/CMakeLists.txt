henge_model_library(henge_sequencer_model DEPS henge_model)
henge_sources_without_model(SEQUENCER_SOURCES)
henge_library(henge_sequencer SOURCES ${SEQUENCER_SOURCES}
  DEPS henge_redis henge_runtime henge_sequencer_model henge_site_model henge_storage_model
       absl::status absl::statusor absl::strings absl::inlined_vector absl::node_hash_map)
