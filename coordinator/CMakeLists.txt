file(GLOB_RECURSE COORDINATOR_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_coordinator SOURCES ${COORDINATOR_SOURCES}
  DEPS henge_runtime henge_commands absl::status absl::statusor absl::strings absl::inlined_vector absl::flat_hash_map)
