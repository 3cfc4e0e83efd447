# The process that a node runs in: its signals, files, limits and addresses.
file(GLOB PROCESS_SOURCES CONFIGURE_DEPENDS os/*.cc net/*.cc)
henge_library(henge_process COLD SOURCES ${PROCESS_SOURCES} DEPS henge_model absl::status absl::statusor Threads::Threads)
add_subdirectory(names)
add_subdirectory(tls)
add_subdirectory(runtime)
add_subdirectory(s3)
