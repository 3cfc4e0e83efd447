// Reads "host:port,host:port".
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace henge::sdk {

// Returns at least one endpoint, each once, in the order given. An IPv6 address is written as in "[::1]:7400".
// INVALID_ARGUMENT names an endpoint that is not host:port with a port of 1..65535.
absl::StatusOr<std::vector<std::string>> ParseEndpoints(std::string_view endpoints);

}  // namespace henge::sdk
