// Arithmetic that several groups of commands share: times, sums and ranges. A function that fails has replied.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "redis/command_call.h"

namespace henge {

// How a command gives or shows an expiry.
struct TimeForm {
  int64_t unit_ms = 1;
  bool absolute = false;

  bool operator==(const TimeForm&) const = default;
};
inline constexpr TimeForm kInSeconds{1000, false};
inline constexpr TimeForm kInMilliseconds{1, false};
inline constexpr TimeForm kAtSecond{1000, true};
inline constexpr TimeForm kAtMillisecond{1, true};

// For the options EX, PX, EXAT and PXAT.
std::optional<TimeForm> TimeFormNamed(std::string_view word);
// Word `at` as Unix time in milliseconds. The number itself must be at least `least`.
std::optional<int64_t> ReadExpiry(CommandCall& call, size_t at, TimeForm form, int64_t least);

std::optional<int64_t> IntegerSum(CommandCall& call, int64_t a, int64_t b);
std::optional<std::string> FloatSum(CommandCall& call, long double a, long double b);

// Both ends belong to it. A negative one counts from the end of the string.
struct IndexRange {
  int64_t first = 0;
  int64_t last = -1;

  bool backwards() const { return last < first && first < 0; }
  // Empty if then first > last.
  IndexRange Within(int64_t size) const;
};

// Words `at` and `at` + 1.
std::optional<IndexRange> ReadRange(CommandCall& call, size_t at);
bool ReadLimit(CommandCall& call, size_t at, int64_t* offset, int64_t* count);

}  // namespace henge
