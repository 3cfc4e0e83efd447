# Turns flags, environment and file into a checked NodeConfig. Pure except for the TOML parser: the caller reads files.
file(GLOB CONFIG_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_config COLD SOURCES ${CONFIG_SOURCES} DEPS henge_s3 henge_node henge_tls henge_process henge_runtime PRIVATE_DEPS tomlplusplus::tomlplusplus)
