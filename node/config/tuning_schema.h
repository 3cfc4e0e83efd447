// The second half of ConfigSchema(): the sizes, rates and times by which a node works. Immutable; any thread.
#pragma once

#include <span>

#include "node/config/config_schema.h"

namespace henge {

std::span<const ConfigKey> TuningSchema();

}  // namespace henge
