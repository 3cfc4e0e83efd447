henge_model_library(henge_redis_model DEPS henge_model PRIVATE_DEPS PkgConfig::XXHASH)
file(GLOB LUA_SOURCES CONFIGURE_DEPENDS lua/*.cc)
henge_library(henge_scripts SOURCES ${LUA_SOURCES} DEPS henge_redis_model absl::statusor absl::strings
  PRIVATE_DEPS Henge::lua OpenSSL::Crypto)
henge_sources_without_model(COMMAND_SOURCES)
list(FILTER COMMAND_SOURCES EXCLUDE REGEX "^lua/")
henge_library(henge_redis SOURCES ${COMMAND_SOURCES} DEPS henge_scripts absl::flat_hash_map absl::int128)
