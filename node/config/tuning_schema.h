// The second half of ConfigSchema(): the settings for a node's sizes, rates and timeouts. Immutable and thread-safe.
#pragma once

#include <span>

#include "node/config/config_schema.h"

namespace henge {

std::span<const ConfigKey> TuningSchema();

}  // namespace henge
