file(GLOB LUA_SOURCES CONFIGURE_DEPENDS lua/*.cc)
henge_library(henge_scripts SOURCES ${LUA_SOURCES} DEPS henge_model absl::statusor absl::strings
  PRIVATE_DEPS Henge::lua OpenSSL::Crypto)
file(GLOB COMMAND_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_commands SOURCES ${COMMAND_SOURCES} DEPS henge_scripts absl::flat_hash_map absl::int128)
