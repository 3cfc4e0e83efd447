# The pages that henged prints to explain its log events and errors.
file(GLOB GUIDE_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_guide COLD SOURCES ${GUIDE_SOURCES} DEPS henge_runtime absl::status absl::strings)
