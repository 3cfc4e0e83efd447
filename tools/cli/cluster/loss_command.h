// cluster acknowledge-loss: an operator has seen that partitions were lost, and the members may stop to report it.
#pragma once

#include "tools/cli/common/context.h"

namespace henge::cli {

// ExitCode::kUnavailable if a member has not confirmed.
ExitCode RunAcknowledgeLoss(Context& context);

}  // namespace henge::cli
