#include "redis/cache/meta_flags.h"

namespace henge {
namespace {

constexpr size_t kMetaOpaqueBytesMax = 32;
// A greater lifetime is a Unix time.
constexpr int64_t kMetaRelativeSecondsMax = 30 * 86'400;

bool IsMetaToken(char letter, std::string_view token) {
  const auto is_one_of = [letter](std::string_view letters) { return letters.find(letter) != std::string_view::npos; };
  if (is_one_of("CDEJ")) return ParseMetaNumber<uint64_t>(token).has_value();
  if (is_one_of("FR")) return ParseMetaNumber<uint32_t>(token).has_value();
  if (is_one_of("NT")) return ParseMetaNumber<int64_t>(token).value_or(INT64_MAX) <= int64_t{UINT32_MAX};
  if (letter == 'M') return token.size() == 1;
  return letter == 'O' ? token.size() <= kMetaOpaqueBytesMax : token.empty();
}

}  // namespace

const char* MetaFlags::Check(std::string_view allowed) const {
  std::string seen;
  for (const std::string_view word : words_) {
    if (word.empty()) return "CLIENT_ERROR invalid flag";
    if (seen.find(word[0]) != std::string::npos) return "CLIENT_ERROR duplicate flag";
    seen += word[0];
    if (word[0] == 'P' || word[0] == 'L') continue;  // for proxies
    if (allowed.find(word[0]) == std::string_view::npos) return "CLIENT_ERROR invalid flag";
    if (!IsMetaToken(word[0], word.substr(1))) return "CLIENT_ERROR bad token in command line format";
  }
  return nullptr;
}

std::optional<std::string_view> MetaFlags::Token(char letter) const {
  for (const std::string_view word : words_) {
    if (word.starts_with(letter)) return word.substr(1);
  }
  return std::nullopt;
}

uint64_t MetaFlags::Number(char letter, uint64_t otherwise) const {
  return ParseMetaNumber<uint64_t>(Token(letter).value_or("")).value_or(otherwise);
}

int64_t MetaFlags::Expiry(char letter, int64_t now_ms) const {
  const int64_t seconds = ParseMetaNumber<int64_t>(Token(letter).value_or("")).value_or(0);
  if (seconds <= 0) return seconds == 0 ? 0 : now_ms;
  return seconds * 1000 + (seconds <= kMetaRelativeSecondsMax ? now_ms : 0);
}

}  // namespace henge
