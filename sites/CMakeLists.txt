file(GLOB SITE_SHARD_SOURCES CONFIGURE_DEPENDS *.cc shard/*.cc)
henge_library(henge_site_shard SOURCES ${SITE_SHARD_SOURCES} DEPS henge_site_model henge_replica)
file(GLOB SITE_AGENT_SOURCES CONFIGURE_DEPENDS agent/*.cc)
henge_library(henge_sites COLD SOURCES ${SITE_AGENT_SOURCES} DEPS henge_site_shard)
