# henge_histories: the format of histories, their checkers and reports. henge_clusters: servers and the faults that strike
# them; `henge demo` and the tests use them too. henge_drills: clients and drills.
file(GLOB HISTORY_SOURCES CONFIGURE_DEPENDS history/*.cc check/*.cc report/*.cc)
henge_library(henge_histories COLD SOURCES ${HISTORY_SOURCES}
  DEPS henge_base absl::flat_hash_map absl::flat_hash_set absl::int128 absl::statusor absl::str_format
  PRIVATE_DEPS nlohmann_json::nlohmann_json)
file(GLOB CLUSTER_SOURCES CONFIGURE_DEPENDS network/*.cc cluster/*.cc)
henge_library(henge_clusters COLD SOURCES ${CLUSTER_SOURCES} DEPS henge_resp_client henge_tls OpenSSL::SSL)
file(GLOB DRILL_SOURCES CONFIGURE_DEPENDS workloads/*.cc drills/*.cc)
henge_library(henge_drills COLD SOURCES ${DRILL_SOURCES} DEPS henge_clusters henge_histories henge_runtime)

# The programs look for this library in ../lib/henge/preload, both in the build and in an installation.
add_library(henge-faults MODULE preload/preload.cc)
target_compile_options(henge-faults PRIVATE -U_FORTIFY_SOURCE -fno-sanitize=all)
set_target_properties(henge-faults PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/henge/preload)

# henge-chaos: the same drills at full load, with a verdict on the throughput.
henge_library(henge_fault_run COLD SOURCES program/fault_report.cc program/fault_run.cc DEPS henge_drills)
henge_program(henge-chaos COLD SOURCES program/henge_chaos_main.cc DEPS henge_fault_run)
add_dependencies(henge-chaos henged)
