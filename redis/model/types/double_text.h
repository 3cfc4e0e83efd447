// Formats a floating-point number for a reply.
#pragma once

#include <string>

namespace henge {

// Returns the shortest text that parses back to `number`, in the notation of Redis 7.4.
std::string FormatRedisDouble(double number);

}  // namespace henge
