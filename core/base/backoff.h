// Exponential backoff, for any kind of duration. The functions keep no state: callers keep the count of failures or the
// last pause, and add any jitter.
#pragma once

#include <algorithm>
#include <cstdint>
#include <type_traits>

namespace henge {

// Returns `first`, doubled once per failure, but at most `doublings_max` times.
template <class Pause>
constexpr Pause BackoffAfter(int failures, Pause first, int doublings_max) {
  return first * (int64_t{1} << std::clamp(failures, 0, doublings_max));
}

// Returns twice `last`, but at least `shortest` and at most `longest`. A `last` of zero thus gives `shortest`.
template <class Pause>
constexpr Pause NextBackoff(Pause last, std::type_identity_t<Pause> longest,
                            std::type_identity_t<Pause> shortest = {}) {
  return std::min(std::max(2 * last, shortest), longest);
}

}  // namespace henge
