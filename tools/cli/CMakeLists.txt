# henge: the command. Everything but main() is a library, so that tests run it in their own process.

# Replays an append-only file of Redis, using the node's implementation of the commands.
file(GLOB CLI_REPLAY_SOURCES CONFIGURE_DEPENDS replay/*.cc)
henge_library(henge_cli_replay SOURCES ${CLI_REPLAY_SOURCES} DEPS henge_redis_model PRIVATE_DEPS henge_redis)

# The code that all commands share, and the code that runs for each record of an import or an export.
file(GLOB_RECURSE CLI_BASE_SOURCES CONFIGURE_DEPENDS output/*.cc common/*.cc formats/*.cc transfer/*.cc)
henge_library(henge_cli_base PCH henge_cli_pch SOURCES ${CLI_BASE_SOURCES}
  DEPS henge_resp_client henge_cli_replay CLI11::CLI11 nlohmann_json::nlohmann_json absl::str_format absl::strings
       absl::time henge_membership_model henge_node_model henge_replica_model henge_sequencer_model henge_storage_model
  PRIVATE_DEPS ZLIB::ZLIB PkgConfig::YAML ${HENGE_CSV} tomlplusplus::tomlplusplus)

# The command groups share translation units, because each unit compiles the templates of CLI11 and JSON again.
file(GLOB_RECURSE CLI_SOURCES CONFIGURE_DEPENDS *.cc)
list(REMOVE_ITEM CLI_SOURCES ${CLI_BASE_SOURCES} ${CLI_REPLAY_SOURCES} ${CMAKE_CURRENT_SOURCE_DIR}/main.cc)
henge_library(henge_cli COLD PCH henge_cli_pch SOURCES ${CLI_SOURCES}
  DEPS henge_cli_base henge_autoscale henge_bench_command henge_drills henge_tls PRIVATE_DEPS ZLIB::ZLIB PkgConfig::LIBEDIT)
target_compile_definitions(henge_cli PRIVATE HENGE_VERSION="${PROJECT_VERSION}")

henge_program(henge COLD SOURCES main.cc DEPS henge_cli absl::synchronization Henge::allocator)
add_dependencies(henge henge-faults)
