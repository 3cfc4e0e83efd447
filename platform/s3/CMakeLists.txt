# The client of S3 and of stores like it.
file(GLOB S3_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_s3 COLD SOURCES ${S3_SOURCES} DEPS henge_process absl::strings absl::time
  PRIVATE_DEPS PkgConfig::CURL PkgConfig::PUGIXML OpenSSL::Crypto nlohmann_json::nlohmann_json)
