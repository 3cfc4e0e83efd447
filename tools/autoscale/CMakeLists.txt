# The decisions of `henge cluster autoscale`. Pure: the folder cli looks at the cluster and does what is decided.
file(GLOB AUTOSCALE_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_autoscale COLD SOURCES ${AUTOSCALE_SOURCES} DEPS henge_base absl::status absl::strings absl::str_format)
