# The seams of core/runtime over the operating system.
file(GLOB REAL_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_real SOURCES ${REAL_SOURCES} DEPS henge_runtime henge_process absl::statusor Threads::Threads
  PRIVATE_DEPS spdlog::spdlog)
