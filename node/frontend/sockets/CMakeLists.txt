file(GLOB SOCKET_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_sockets SOURCES ${SOCKET_SOURCES} DEPS henge_frontend)
