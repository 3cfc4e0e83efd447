file(GLOB BASE_SOURCES CONFIGURE_DEPENDS base/*.cc)
henge_library(henge_base SOURCES ${BASE_SOURCES} DEPS absl::status absl::statusor absl::strings
  PRIVATE_DEPS PkgConfig::XXHASH)
file(GLOB MODEL_SOURCES CONFIGURE_DEPENDS model/*/*.cc model/sites/map/*.cc)
file(GLOB RDB_SOURCES CONFIGURE_DEPENDS model/rdb/*.cc)
file(GLOB SITE_MODEL_SOURCES CONFIGURE_DEPENDS model/sites/*.cc)
list(REMOVE_ITEM MODEL_SOURCES ${RDB_SOURCES} ${SITE_MODEL_SOURCES})
henge_library(henge_rdb SOURCES ${RDB_SOURCES} DEPS henge_base)
henge_library(henge_model SOURCES ${MODEL_SOURCES}
  DEPS henge_base absl::btree absl::inlined_vector absl::flat_hash_map absl::flat_hash_set PRIVATE_DEPS PkgConfig::XXHASH)
henge_library(henge_site_model SOURCES ${SITE_MODEL_SOURCES} DEPS henge_model)
file(GLOB RUNTIME_SOURCES CONFIGURE_DEPENDS runtime/*.cc)
henge_library(henge_runtime SOURCES ${RUNTIME_SOURCES} DEPS henge_model absl::any_invocable)
