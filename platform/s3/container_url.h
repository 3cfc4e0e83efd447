// Finds the URL at which the agent of ECS or EKS Pod Identity serves a container's credentials. It resolves no names.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "platform/s3/s3_settings.h"

namespace henge {

// Returns the agent's URL, or an empty string if the environment names none. Returns FAILED_PRECONDITION if secrets
// would cross a network without TLS.
absl::StatusOr<std::string> FindContainerUrl(const VariableReader& variable);

}  // namespace henge
