// Parses the flags of Memcached's meta commands, without side effects. Each flag is a letter, and some are followed by
// a token.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace henge {

// Memcached's meta commands md (delete) and ma (arithmetic) give this one error for anything that is wrong with their
// flags.
inline constexpr char kTerseFlagError[] = "CLIENT_ERROR invalid or duplicate flag";

// Parses a number of digits only, with an optional minus if `Number` is signed.
template <class Number>
std::optional<Number> ParseMetaNumber(std::string_view text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

// Strips a leading plus, which Memcached allows before a number.
inline std::string_view WithoutPlus(std::string_view token) {
  return token.size() > 1 && token[0] == '+' && token[1] != '-' ? token.substr(1) : token;
}

// The flags of one command. The words must outlive this view.
class MetaFlags {
 public:
  explicit MetaFlags(std::span<const std::string> words) : words_(words) {}

  // Returns the error text for an unknown flag, a duplicate flag or a bad token, and null otherwise. Call the methods
  // below only after this one has returned null. As in Memcached, a command ignores the flags of other commands.
  const char* Check() const;

  std::span<const std::string> words() const { return words_; }
  bool Has(char letter) const { return Token(letter).has_value(); }
  std::optional<std::string_view> Token(char letter) const;
  uint64_t Number(char letter, uint64_t otherwise = 0) const;
  // Converts the flag's lifetime into Unix milliseconds, or 0 for never.
  int64_t Expiry(char letter, int64_t now_ms) const;

 private:
  std::span<const std::string> words_;
};

}  // namespace henge
