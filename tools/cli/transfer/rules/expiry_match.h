// Judges whether a key in the cluster expires as a file says. The code does no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace henge::cli {

// Describes how the key's expiry `held_ms` differs from `wanted_ms`, or returns nullopt if it is acceptable. All times
// are Unix times, and 0 means never. Without `wanted_ms`, any expiry is acceptable. A key may expire later than wanted,
// since clients renew keys. It may also expire a little earlier, since a copy from a running server restarts the TTL.
std::optional<std::string> ExpiryDifference(std::optional<int64_t> wanted_ms, int64_t held_ms, int64_t now_ms);

}  // namespace henge::cli
