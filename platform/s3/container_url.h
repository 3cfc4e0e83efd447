// Where the agent of ECS or of EKS Pod Identity hands out a container's credentials. Pure: it resolves no name.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "platform/s3/s3_settings.h"

namespace henge {

// Empty if the environment names no agent. FAILED_PRECONDITION if secrets would cross a network without TLS.
absl::StatusOr<std::string> FindContainerUrl(const VariableReader& variable);

}  // namespace henge
