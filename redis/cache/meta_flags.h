// The flags of Memcached's meta commands: each is a letter, some with a token behind it. Pure.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace henge {

// Memcached's md and ma don't tell what is wrong with their flags.
inline constexpr char kTerseFlagError[] = "CLIENT_ERROR invalid or duplicate flag";

// Only digits, after a minus if the type has a sign.
template <class Number>
std::optional<Number> ParseMetaNumber(std::string_view text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

// Memcached takes a plus before a number.
inline std::string_view WithoutPlus(std::string_view token) {
  return token.size() > 1 && token[0] == '+' && token[1] != '-' ? token.substr(1) : token;
}

// A view of the words.
class MetaFlags {
 public:
  explicit MetaFlags(std::span<const std::string> words) : words_(words) {}

  // The text of the error if there is an unknown flag, or one twice, or a bad token. Otherwise null, and the functions
  // below may be used. As in Memcached, a command ignores the flags of the others.
  const char* Check() const;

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
