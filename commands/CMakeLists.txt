file(GLOB LUA_SOURCES CONFIGURE_DEPENDS lua/*.cc)
henge_library(henge_scripts SOURCES ${LUA_SOURCES} DEPS henge_model absl::statusor absl::strings
  PRIVATE_DEPS Henge::lua OpenSSL::Crypto)
file(GLOB COMMAND_SOURCES CONFIGURE_DEPENDS *.cc cache/*.cc dump/*.cc hashes/*.cc queues/*.cc sets/*.cc
  strings/*.cc)
henge_library(henge_commands SOURCES ${COMMAND_SOURCES} DEPS henge_scripts henge_rdb absl::flat_hash_map absl::int128)
# Each directory is one translation unit.
set_target_properties(henge_commands PROPERTIES UNITY_BUILD_MODE GROUP)
foreach(source IN LISTS COMMAND_SOURCES)
  get_filename_component(directory ${source} DIRECTORY)
  get_filename_component(group ${directory} NAME)
  set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group})
endforeach()
