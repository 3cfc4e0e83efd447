file(GLOB_RECURSE STORAGE_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_storage SOURCES ${STORAGE_SOURCES} DEPS henge_runtime absl::flat_hash_map absl::node_hash_map absl::strings
  absl::int128
  PRIVATE_DEPS ${HENGE_ROCKSDB})
