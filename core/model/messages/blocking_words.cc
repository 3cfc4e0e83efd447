#include "core/model/messages/blocking_words.h"

#include <algorithm>
#include <initializer_list>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "core/base/hash.h"

namespace henge {
namespace {

bool IsAnyOfWords(const std::string& word, std::initializer_list<absl::string_view> names) {
  return std::ranges::any_of(names, [&word](absl::string_view name) { return absl::EqualsIgnoreCase(word, name); });
}

// Returns the value of the last option `name` of XREAD or XREADGROUP, or null if the option is absent.
const std::string* OptionOfStreamRead(std::span<const std::string> words, absl::string_view name) {
  const std::string* value = nullptr;
  for (size_t at = 1; at + 1 < words.size() && !IsAnyOfWords(words[at], {"streams"});) {
    if (IsAnyOfWords(words[at], {name})) value = &words[at + 1];
    at += IsAnyOfWords(words[at], {"noack"}) ? 1 : IsAnyOfWords(words[at], {"group"}) ? 3 : 2;
  }
  return value;
}

// Parses a timeout. An invalid word gives kEndlessWait, which is harmless because the sequencer refuses the command.
Duration WaitTimeOfWord(const std::string& word, Duration unit) {
  double count = 0;
  const bool ends = absl::SimpleAtod(word, &count) && count > 0 && count * unit < kEndlessWait;
  return ends ? std::chrono::ceil<Duration>(count * unit) : kEndlessWait;
}

}  // namespace

std::optional<Duration> WaitTimeOf(std::span<const std::string> words) {
  if (words.size() < 3) return std::nullopt;
  const std::string& name = words[0];
  // Every command of the Redis port passes here, so the first letter rules out most of them cheaply.
  if (const char first = absl::ascii_tolower(name[0]); first != 'b' && first != 'x') return std::nullopt;
  if (IsAnyOfWords(name, {"blpop", "brpop", "blmove", "brpoplpush", "bzpopmin", "bzpopmax"})) {
    return WaitTimeOfWord(words.back(), std::chrono::seconds(1));
  }
  if (IsAnyOfWords(name, {"blmpop", "bzmpop"})) return WaitTimeOfWord(words[1], std::chrono::seconds(1));
  const std::string* block = IsAnyOfWords(name, {"xread", "xreadgroup"}) ? OptionOfStreamRead(words, "block") : nullptr;
  return block == nullptr ? std::nullopt : std::optional(WaitTimeOfWord(*block, std::chrono::milliseconds(1)));
}

uint64_t WaitKindOf(std::span<const std::string> words, size_t index, size_t keys) {
  if (words.size() <= keys) return 0;
  const std::string name = absl::AsciiStrToLower(words[0]);
  const std::string* detail = name == "xread"        ? &words.last(keys)[index]
                              : name == "xreadgroup" ? OptionOfStreamRead(words, "group")
                                                     : nullptr;
  return Hash64(name, detail == nullptr ? 0 : Hash64(*detail));
}

}  // namespace henge
