// An exact decimal number, for increments with fractions. Unlike floating-point sums, its sums don't depend on the
// order of the additions, so all sites get the same digits (S33).
//
// A value type that does no I/O.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace henge {

// The maximum number of digits of a result that is stored as an exact increment. A longer result is stored as a plain
// value.
inline constexpr size_t kExactDigitsMax = 96;

class Decimal {
 public:
  // Parses a number with an optional sign, point and exponent. Returns nullopt for other text and very long numbers.
  static std::optional<Decimal> Parse(std::string_view text);
  // Like Parse, but returns zero for invalid text.
  static Decimal Of(std::string_view text) { return Parse(text).value_or(Decimal()); }

  friend Decimal operator+(Decimal one, Decimal other);
  friend Decimal operator-(Decimal one, Decimal other);

  // Returns the shortest text without an exponent.
  std::string Text() const;

 private:
  void Widen(size_t whole, size_t fraction);

  bool negative_ = false;
  std::string digits_ = "0";  // All digits, without the point. At least one precedes the point.
  size_t fraction_ = 0;       // How many of `digits_` follow the point.
};

}  // namespace henge
