// Converts gRPC's errors to ours: the codes are the same, the message becomes short enough for people.
#pragma once

#include <grpcpp/support/status.h>

#include "absl/status/status.h"

namespace henge::sdk {

absl::Status FromGrpc(const grpc::Status& status);

}  // namespace henge::sdk
