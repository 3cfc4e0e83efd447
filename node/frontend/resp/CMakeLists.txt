file(GLOB_RECURSE RESP_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_resp SOURCES ${RESP_SOURCES} DEPS henge_sockets henge_redis absl::str_format)
