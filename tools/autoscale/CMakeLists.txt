# The decisions of `henge cluster autoscale`, without I/O. tools/cli observes the cluster and carries them out.
file(GLOB AUTOSCALE_SOURCES CONFIGURE_DEPENDS *.cc)
henge_library(henge_autoscale COLD SOURCES ${AUTOSCALE_SOURCES} DEPS henge_base absl::status absl::strings absl::str_format)
