#include "redis/arguments.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace henge {
namespace {

// This buffer size holds all digits of the greatest long double.
constexpr size_t kFloatTextBytes = 5 * 1024;

template <typename Float>
std::optional<Float> ParseWholeFloat(std::string_view text, Float (*parse)(const char*, char**)) {
  if (text.empty() || absl::ascii_isspace(text[0])) return std::nullopt;
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  const Float number = parse(terminated.c_str(), &end);
  const bool out_of_range = errno == ERANGE && (number == 0 || std::isinf(number));
  if (end != terminated.c_str() + text.size() || out_of_range || std::isnan(number)) return std::nullopt;
  return number;
}

}  // namespace

bool IsWord(std::string_view word, std::string_view lower) {
  return std::equal(word.begin(), word.end(), lower.begin(), lower.end(),
                    [](char a, char b) { return absl::ascii_tolower(a) == b; });
}

bool TakeFlag(std::string_view word, std::string_view lower, bool* flag) {
  if (!IsWord(word, lower)) return false;
  *flag = true;
  return true;
}

std::optional<int64_t> ParseRedisInteger(std::string_view text) {
  if (text.size() > 20 || (text.size() > 1 && text[text[0] == '-' ? 1 : 0] == '0')) return std::nullopt;
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

std::optional<long double> ParseRedisFloat(std::string_view text) {
  return text.size() < kFloatTextBytes ? ParseWholeFloat<long double>(text, std::strtold) : std::nullopt;
}

std::optional<double> ParseRedisDouble(std::string_view text) {
  if (const std::optional<int64_t> integer = ParseRedisInteger(text)) return static_cast<double>(*integer);
  return ParseWholeFloat<double>(text, std::strtod);
}

std::optional<double> ParseLenientDouble(std::string_view text, bool in_range) {
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  const double number = std::strtod(terminated.c_str(), &end);
  if (*end != '\0' || std::isnan(number) || (in_range && errno == ERANGE)) return std::nullopt;
  return number;
}

std::string FormatRedisFloat(long double number) {
  char digits[kFloatTextBytes];
  std::string_view text(digits, std::snprintf(digits, sizeof digits, "%.17Lf", number));
  text = text.substr(0, text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.remove_suffix(1);
  return std::string(text == "-0" ? "0" : text);
}

absl::StatusOr<int> ParseDatabase(std::string_view word) {
  const std::optional<int64_t> number = ParseRedisInteger(word);
  if (!number) return absl::InvalidArgumentError(AbslText(kNotAnInteger));
  if (*number < INT32_MIN || *number > INT32_MAX) return absl::InvalidArgumentError(OutOfRange(INT32_MIN, INT32_MAX));
  if (*number < 0 || *number >= kRedisDatabases) return absl::InvalidArgumentError(AbslText(kNoSuchDatabase));
  return static_cast<int>(*number);
}

std::string OutOfRange(int64_t least, int64_t most) {
  return absl::StrCat("ERR value is out of range, value must between ", least, " and ", most);
}

std::string CrossSlotError(std::string_view bucket) {
  return absl::StrCat(
      "CROSSSLOT Keys in request don't hash to the same slot: give them one {tag}, or let the database take any keys "
      "with 'henge bucket convert ",
      AbslText(bucket), " --placement together'");
}

std::string WrongArity(std::string_view name) {
  return absl::StrCat("ERR wrong number of arguments for '", AbslText(name), "' command");
}

std::string UnknownSubcommand(const CommandWords& words) {
  return absl::StrCat("ERR unknown subcommand '", words[1].substr(0, std::min<size_t>(128, words[1].find('\0'))),
                      "'. Try ", absl::AsciiStrToUpper(words[0]), " HELP.");
}

std::optional<uint64_t> ParseScanCursor(const std::string& word) {
  char* end = nullptr;
  errno = 0;
  const uint64_t cursor = std::strtoull(word.c_str(), &end, 10);
  if (absl::ascii_isspace(*word.c_str()) || *end != '\0' || errno == ERANGE) return std::nullopt;
  return cursor;
}

absl::StatusOr<ScanArguments> ParseScanArguments(const CommandWords& words, size_t cursor_at) {
  const auto refuse = [](std::string_view text) { return absl::InvalidArgumentError(AbslText(text)); };
  const std::optional<uint64_t> cursor = ParseScanCursor(words[cursor_at]);
  if (!cursor) return refuse("ERR invalid cursor");
  ScanArguments scan{.cursor = *cursor};
  for (size_t at = cursor_at + 1; at < words.size(); ++at) {
    const std::string& option = words[at];
    if (cursor_at > 1 &&
        (TakeFlag(option, "novalues", &scan.no_values) || TakeFlag(option, "noscores", &scan.no_scores))) {
      continue;
    }
    if (++at == words.size()) return refuse(kSyntaxError);
    if (IsWord(option, "count")) {
      const std::optional<int64_t> count = ParseRedisInteger(words[at]);
      if (!count || *count < 1) return refuse(count ? kSyntaxError : kNotAnInteger);
      scan.count = *count;
    } else if (IsWord(option, "match")) {
      scan.pattern = words[at];
    } else if (IsWord(option, "type") && cursor_at == 1) {
      scan.type = words[at];
    } else {
      return refuse(kSyntaxError);
    }
  }
  return scan;
}

void AppendStoreKey(const CommandWords& words, size_t at, std::vector<std::string_view>* keys) {
  const std::string* key = nullptr;
  for (; at + 1 < words.size(); ++at) {
    if (IsWord(words[at], "store") || IsWord(words[at], "storedist")) {
      key = &words[++at];
    } else if (IsWord(words[at], "by") || IsWord(words[at], "get")) {
      ++at;
    }
  }
  if (key != nullptr) keys->emplace_back(*key);
}

bool AreFlushArguments(const CommandWords& words) {
  return words.size() == 1 || (words.size() == 2 && (IsWord(words[1], "sync") || IsWord(words[1], "async")));
}

}  // namespace henge
