file(GLOB NODE_BACKUP_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_node_backup COLD SOURCES ${NODE_BACKUP_SOURCES} DEPS henge_node)
