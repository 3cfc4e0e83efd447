// Judges whether a key in the cluster expires as a file says. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace henge::cli {

// Returns how the key's expiry differs from the wanted one, or nothing. All are Unix times, and 0 means never. A file
// that names none accepts any. A key may live longer than wanted, since clients renew keys, and a little shorter, since
// a copy from a running server counts its time anew.
std::optional<std::string> ExpiryDifference(std::optional<int64_t> wanted_ms, int64_t held_ms, int64_t now_ms);

}  // namespace henge::cli
