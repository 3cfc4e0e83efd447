file(GLOB MEMCACHED_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_memcached SOURCES ${MEMCACHED_SOURCES} DEPS henge_sockets henge_redis)
