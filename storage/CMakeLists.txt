henge_model_library(henge_storage_model DEPS henge_model)
henge_sources_without_model(STORAGE_SOURCES)
henge_library(henge_storage SOURCES ${STORAGE_SOURCES} DEPS henge_runtime absl::flat_hash_map absl::node_hash_map absl::strings
  absl::int128 henge_storage_model
  PRIVATE_DEPS ${HENGE_ROCKSDB})

if(HENGE_FAST_CRC)
  set(crc_symbol _ZN7rocksdb6crc32c6ExtendEjPKcm)  # rocksdb::crc32c::Extend
  set_source_files_properties(rocksdb/database/fast_crc.cc PROPERTIES
    COMPILE_DEFINITIONS HENGE_FAST_CRC="${crc_symbol}")
  # The linker reads this library before RocksDB asks for the wrapper, so it must be told to keep that.
  target_link_options(henge_storage INTERFACE "LINKER:--wrap=${crc_symbol},--undefined=__wrap_${crc_symbol}")
endif()
