# From flags, environment and file to a checked NodeConfig. Pure but for the TOML parser: who calls reads the files.
file(GLOB CONFIG_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_config COLD SOURCES ${CONFIG_SOURCES} DEPS henge_s3 henge_node henge_tls henge_process henge_runtime PRIVATE_DEPS tomlplusplus::tomlplusplus)
