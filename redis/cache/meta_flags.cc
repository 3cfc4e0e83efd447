#include "redis/cache/meta_flags.h"

namespace henge {
namespace {

// The known flags. P and L are meant for proxies, and e and p are Henge's extensions.
constexpr std::string_view kMetaFlagLetters = "bcefhklpqstuvxCDEFIJLMNOPRT";
// As in Memcached, a lifetime above 30 days is read as a Unix time.
constexpr int64_t kMetaRelativeSecondsMax = 30 * 86'400;

// Returns the error text if the token is invalid for the flag `letter`, and null otherwise.
const char* ErrorOfMetaToken(char letter, std::string_view token) {
  constexpr const char* kBadToken = "CLIENT_ERROR bad token in command line format";
  const std::string_view number = WithoutPlus(token);
  switch (letter) {
    case 'C':
    case 'E':
      return ParseMetaNumber<uint64_t>(number) ? nullptr : kBadToken;
    case 'D':
      return ParseMetaNumber<uint64_t>(number) ? nullptr : "CLIENT_ERROR invalid numeric delta value";
    case 'J':
      return ParseMetaNumber<uint64_t>(number) ? nullptr : "CLIENT_ERROR invalid numeric initial value";
    case 'F':
      return ParseMetaNumber<uint32_t>(number) ? nullptr : "CLIENT_ERROR bad command line format";
    case 'M':
      return token.size() == 1 ? nullptr : "CLIENT_ERROR incorrect length for M token";
    case 'N':
    case 'R':
    case 'T':
      return ParseMetaNumber<int64_t>(number).value_or(INT64_MAX) <= int64_t{UINT32_MAX} ? nullptr : kBadToken;
    default:
      return nullptr;
  }
}

}  // namespace

const char* MetaFlags::Check() const {
  const char* error = nullptr;
  std::string seen;
  for (const std::string_view word : words_) {
    if (word.empty()) return "CLIENT_ERROR invalid flag";
    if (seen.find(word[0]) != std::string::npos) return "CLIENT_ERROR duplicate flag";
    seen += word[0];
    if (kMetaFlagLetters.find(word[0]) == std::string_view::npos) return "CLIENT_ERROR invalid flag";
    if (const char* const wrong = ErrorOfMetaToken(word[0], word.substr(1))) error = wrong;
  }
  return error;
}

std::optional<std::string_view> MetaFlags::Token(char letter) const {
  for (const std::string_view word : words_) {
    if (word.starts_with(letter)) return word.substr(1);
  }
  return std::nullopt;
}

uint64_t MetaFlags::Number(char letter, uint64_t otherwise) const {
  return ParseMetaNumber<uint64_t>(WithoutPlus(Token(letter).value_or(""))).value_or(otherwise);
}

int64_t MetaFlags::Expiry(char letter, int64_t now_ms) const {
  const int64_t seconds = ParseMetaNumber<int64_t>(WithoutPlus(Token(letter).value_or(""))).value_or(0);
  if (seconds <= 0) return seconds == 0 ? 0 : now_ms;
  return seconds * 1000 + (seconds <= kMetaRelativeSecondsMax ? now_ms : 0);
}

}  // namespace henge
