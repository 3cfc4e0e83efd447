# The HTTP port for operators' programs: metrics, health and the console.
file(GLOB NODE_HTTP_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_http COLD SOURCES ${NODE_HTTP_SOURCES} DEPS henge_node henge_console henge_process Threads::Threads
  PRIVATE_DEPS PkgConfig::HTTPLIB OpenSSL::Crypto prometheus-cpp::core)
