file(GLOB MEMBERSHIP_SOURCES CONFIGURE_DEPENDS gossip/*.cc state/*.cc topology/*.cc upgrade/*.cc)
henge_library(henge_membership COLD SOURCES ${MEMBERSHIP_SOURCES} DEPS henge_runtime)
