// Arithmetic on times, sums and ranges that several groups of commands share. A function that fails has written the
// error reply.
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

// Returns the form that the option EX, PX, EXAT or PXAT names, or nullopt for any other word.
std::optional<TimeForm> TimeFormNamed(std::string_view word);
// Parses word `at` as an expiry in `form`, and returns Unix milliseconds. The word's number must be at least `least`.
std::optional<int64_t> ReadExpiry(CommandCall& call, size_t at, TimeForm form, int64_t least);

std::optional<int64_t> IntegerSum(CommandCall& call, int64_t a, int64_t b);
std::optional<std::string> FloatSum(CommandCall& call, long double a, long double b);

// A range of indexes that includes both ends. A negative index counts from the end of the string or list.
struct IndexRange {
  int64_t first = 0;
  int64_t last = -1;

  bool backwards() const { return last < first && first < 0; }
  // Resolves negative indexes, and clamps the range to `size` items. The result is empty if first > last.
  IndexRange Within(int64_t size) const;
};

// These parse the two integers in words `at` and `at` + 1.
std::optional<IndexRange> ReadRange(CommandCall& call, size_t at);
bool ReadLimit(CommandCall& call, size_t at, int64_t* offset, int64_t* count);

}  // namespace henge
