# The Redis client of imports and drills.
henge_library(henge_resp_client SOURCES resp_connection.cc DEPS henge_client henge_process
  PRIVATE_DEPS absl::time OpenSSL::SSL ${HENGE_HIREDIS})
