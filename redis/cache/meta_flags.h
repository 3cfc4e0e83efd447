// The flags of Memcached's meta commands: each is a letter, some with a token behind it. Pure.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace henge {

// Only digits, after a minus if the type has a sign.
template <class Number>
std::optional<Number> ParseMetaNumber(std::string_view text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

// A view of the words.
class MetaFlags {
 public:
  explicit MetaFlags(std::span<const std::string> words) : words_(words) {}

  // The text of the error if there is a flag that `allowed` lacks, or one twice, or a bad token. Otherwise null, and
  // the functions below may be used.
  const char* Check(std::string_view allowed) const;

  std::span<const std::string> words() const { return words_; }
  bool Has(char letter) const { return Token(letter).has_value(); }
  std::optional<std::string_view> Token(char letter) const;
  uint64_t Number(char letter, uint64_t otherwise = 0) const;
  // Of a lifetime: Unix time in milliseconds, or 0 for never.
  int64_t Expiry(char letter, int64_t now_ms) const;

 private:
  std::span<const std::string> words_;
};

}  // namespace henge
