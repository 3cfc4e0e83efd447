# henge: the command. Everything but main() is a library, so that tests run it in their own process.
file(GLOB CLI_SOURCES CONFIGURE_DEPENDS accepted_options.cc completion.cc output/*.cc common/*.cc transfer/*.cc keys/*.cc
     backup/*.cc cluster/*.cc autoscale/*.cc security/*.cc bench/*.cc)
henge_library(henge_cli_commands SOURCES ${CLI_SOURCES}
  DEPS henge_autoscale henge_client henge_bench_command henge_model henge_process henge_tls CLI11::CLI11 nlohmann_json::nlohmann_json absl::str_format
       absl::strings absl::time)

# The tools have folders of their own.
set(CLI_TOOLS doctor bundle top demo shell manual)
foreach(tool IN LISTS CLI_TOOLS)
  file(GLOB sources CONFIGURE_DEPENDS ${tool}/*.cc)
  henge_library(henge_cli_${tool} SOURCES ${sources} DEPS henge_cli_commands henge_process)
  list(APPEND CLI_TOOL_LIBRARIES henge_cli_${tool})
endforeach()
target_link_libraries(henge_cli_bundle PUBLIC henge_cli_doctor PRIVATE ZLIB::ZLIB)
target_link_libraries(henge_cli_shell PUBLIC henge_cli_demo PRIVATE PkgConfig::LIBEDIT)

henge_library(henge_cli SOURCES run_cli.cc DEPS ${CLI_TOOL_LIBRARIES} henge_cli_commands)
target_compile_definitions(henge_cli PRIVATE HENGE_VERSION="${PROJECT_VERSION}")

add_executable(henge main.cc)
target_link_libraries(henge PRIVATE henge_cli absl::synchronization Henge::allocator)
