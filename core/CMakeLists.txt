file(GLOB BASE_SOURCES CONFIGURE_DEPENDS base/*.cc)
henge_library(henge_base SOURCES ${BASE_SOURCES} DEPS absl::status absl::statusor absl::strings
  PRIVATE_DEPS PkgConfig::XXHASH)
file(GLOB MODEL_SOURCES CONFIGURE_DEPENDS model/*/*.cc)
henge_library(henge_model SOURCES ${MODEL_SOURCES}
  DEPS henge_base absl::btree absl::inlined_vector absl::flat_hash_map absl::flat_hash_set PRIVATE_DEPS PkgConfig::XXHASH)
file(GLOB RUNTIME_SOURCES CONFIGURE_DEPENDS runtime/*.cc)
henge_library(henge_runtime SOURCES ${RUNTIME_SOURCES} DEPS henge_model absl::any_invocable)
