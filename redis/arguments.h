// Reads the arguments of commands as Redis does. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/messages/command_message.h"

namespace henge {

inline constexpr std::string_view kSyntaxError = "ERR syntax error";
inline constexpr std::string_view kNotAnInteger = "ERR value is not an integer or out of range";
inline constexpr std::string_view kNotAFloat = "ERR value is not a valid float";
inline constexpr std::string_view kNotPositive = "ERR value is out of range, must be positive";
inline constexpr std::string_view kNoSuchDatabase = "ERR DB index is out of range";

// Whether `word` is `lower` in any case of letters.
bool IsWord(std::string_view word, std::string_view lower);
// The same, and sets `flag` if it is.
bool TakeFlag(std::string_view word, std::string_view lower, bool* flag);

// Only the shortest decimal form: no '+', space, leading zero or "-0".
std::optional<int64_t> ParseRedisInteger(std::string_view text);
// Infinite perhaps, but a number.
std::optional<long double> ParseRedisFloat(std::string_view text);
// Of a finite number: without an exponent, and with at most 17 decimals.
std::string FormatRedisFloat(long double number);
// For scores.
std::optional<double> ParseRedisDouble(std::string_view text);
// Also takes spaces in front, anything after a NUL, and an empty text as 0. Unless `in_range`, it may overflow.
std::optional<double> ParseLenientDouble(std::string_view text, bool in_range = false);

// The message of an error is the reply's text.
absl::StatusOr<int> ParseDatabase(std::string_view word);

std::string OutOfRange(int64_t least, int64_t most);
// Returns the error for keys of several hash slots in the spread bucket of this name.
std::string CrossSlotError(std::string_view bucket);
// `name` is in lower case, such as "get" or "config|get".
std::string WrongArity(std::string_view name);
// For words[1].
std::string UnknownSubcommand(const CommandWords& words);

// The views point into the words.
struct ScanArguments {
  uint64_t cursor = 0;
  std::string_view pattern = "*";
  int64_t count = 10;                         // at least 1
  std::optional<std::string_view> type = {};  // in any case of letters
  bool no_values = false;
  bool no_scores = false;
};

// The cursor is word 1 of SCAN, and word 2 of HSCAN, which has no TYPE. The message of an error is the reply's text.
absl::StatusOr<ScanArguments> ParseScanArguments(const CommandWords& words, size_t cursor_at = 1);
std::optional<uint64_t> ParseScanCursor(const std::string& word);

// The destination of SORT or GEORADIUS, if the options from word `at` on name one.
void AppendStoreKey(const CommandWords& words, size_t at, std::vector<std::string_view>* keys);

// Whether FLUSHDB or FLUSHALL has no argument but SYNC or ASYNC.
bool AreFlushArguments(const CommandWords& words);

}  // namespace henge
