// Parses the arguments of commands as Redis does. Pure functions.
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

// Returns whether `word` equals `lower`, ignoring case. `lower` must be in lower case.
bool IsWord(std::string_view word, std::string_view lower);
// Like IsWord, and also sets `*flag` on a match.
bool TakeFlag(std::string_view word, std::string_view lower, bool* flag);

// Parses an integer in its shortest decimal form: no '+', space, leading zero or "-0".
std::optional<int64_t> ParseRedisInteger(std::string_view text);
// Parses a floating-point number. Accepts infinity, but not NaN.
std::optional<long double> ParseRedisFloat(std::string_view text);
// Formats a finite number without an exponent, and with at most 17 decimals.
std::string FormatRedisFloat(long double number);
// Like ParseRedisFloat, but with the precision of a sorted set's scores.
std::optional<double> ParseRedisDouble(std::string_view text);
// Like ParseRedisDouble, but skips leading spaces, ignores everything after a NUL, and reads an empty text as 0. It
// refuses overflow and underflow only if `in_range` is true.
std::optional<double> ParseLenientDouble(std::string_view text, bool in_range = false);

// Parses a database number. An error's message is the text of the reply.
absl::StatusOr<int> ParseDatabase(std::string_view word);

std::string OutOfRange(int64_t least, int64_t most);
// Returns the error for a command whose keys lie in several hash slots of `bucket`, a bucket that is spread over all
// nodes.
std::string CrossSlotError(std::string_view bucket);
// Returns the error for a wrong number of arguments. `name` is in lower case, such as "get" or "config|get".
std::string WrongArity(std::string_view name);
// Returns the error that words[1] is not a subcommand of words[0].
std::string UnknownSubcommand(const CommandWords& words);

// The options of SCAN and its relatives. The views point into the command's words.
struct ScanArguments {
  uint64_t cursor = 0;
  std::string_view pattern = "*";
  int64_t count = 10;                         // at least 1
  std::optional<std::string_view> type = {};  // A type's name, in upper or lower case.
  bool no_values = false;
  bool no_scores = false;
};

// Parses the cursor at word `cursor_at` and the options after it. `cursor_at` is 1 for SCAN, and 2 for HSCAN and its
// relatives, which take no TYPE. An error's message is the text of the reply.
absl::StatusOr<ScanArguments> ParseScanArguments(const CommandWords& words, size_t cursor_at = 1);
std::optional<uint64_t> ParseScanCursor(const std::string& word);

// Appends the destination key of SORT or GEORADIUS to `keys`, if the options from word `at` on name one.
void AppendStoreKey(const CommandWords& words, size_t at, std::vector<std::string_view>* keys);

// Returns whether FLUSHDB or FLUSHALL has valid arguments: none, SYNC or ASYNC.
bool AreFlushArguments(const CommandWords& words);

}  // namespace henge
