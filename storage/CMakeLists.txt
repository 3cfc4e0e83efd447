henge_model_library(henge_storage_model DEPS henge_model)
henge_sources_without_model(STORAGE_SOURCES)
henge_library(henge_storage SOURCES ${STORAGE_SOURCES} DEPS henge_runtime absl::flat_hash_map absl::node_hash_map absl::strings
  absl::int128 henge_storage_model
  PRIVATE_DEPS ${HENGE_ROCKSDB})
