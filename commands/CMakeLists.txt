file(GLOB COMMAND_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_commands SOURCES ${COMMAND_SOURCES} DEPS henge_model absl::statusor absl::strings)
