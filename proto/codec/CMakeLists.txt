file(GLOB WIRE_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_wire SOURCES ${WIRE_SOURCES} DEPS henge_runtime henge_proto)
