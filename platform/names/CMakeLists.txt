# The look-up of host names for gRPC's channels. For nodes and for clients.
henge_library(henge_names COLD SOURCES name_lookup.cc DEPS absl::status absl::statusor absl::strings Threads::Threads)
