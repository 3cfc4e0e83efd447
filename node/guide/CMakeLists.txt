# What the node says, explained for people: pages that henged prints.
file(GLOB GUIDE_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_guide COLD SOURCES ${GUIDE_SOURCES} DEPS henge_runtime absl::status absl::strings)
