// Exact sums of decimal numbers, for increments with fractions. Unlike those of floating-point numbers they don't
// depend on their order, so all sites get the same digits (S33).
//
// A pure value.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace henge {

// Of a value that increments with fractions may lead to. Any other is stored as a whole.
inline constexpr size_t kExactDigitsMax = 96;

class Decimal {
 public:
  // Takes a sign, digits, a point and an exponent. None for anything else, and for very long numbers.
  static std::optional<Decimal> Parse(std::string_view text);
  // Zero if `text` is no such number.
  static Decimal Of(std::string_view text) { return Parse(text).value_or(Decimal()); }

  friend Decimal operator+(Decimal one, Decimal other);
  friend Decimal operator-(Decimal one, Decimal other);

  // The shortest form without an exponent.
  std::string Text() const;

 private:
  void Widen(size_t whole, size_t fraction);

  bool negative_ = false;
  std::string digits_ = "0";  // at least one stands before the point
  size_t fraction_ = 0;       // so many stand behind it
};

}  // namespace henge
