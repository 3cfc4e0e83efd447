#include "redis/model/types/double_text.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace henge {

std::string FormatRedisDouble(double number) {
  constexpr double kIntegerFormMax = 0x1p62;
  // Redis switches to an exponent beyond this many trailing zeros or decimals. A fraction whose exponent is within
  // kPlainExponentMax of 0 keeps the plain form.
  constexpr int kTrailingZerosMax = 7;
  constexpr int kDecimalsMax = 6;
  constexpr int kPlainExponentMax = 3;
  if (number == 0) return std::signbit(number) ? "-0" : "0";
  if (std::abs(number) <= kIntegerFormMax && number == std::trunc(number))
    return absl::StrCat(static_cast<int64_t>(number));
  char buffer[32];
  const std::string_view shortest(buffer,
                                  std::to_chars(buffer, std::end(buffer), number, std::chars_format::scientific).ptr);
  if (!std::isfinite(number)) return std::string(shortest);
  const std::string_view mantissa = shortest.substr(0, shortest.find('e'));
  const bool is_below_one = shortest[mantissa.size() + 1] == '-';
  int exponent = 0;
  std::from_chars(&shortest[mantissa.size() + 2], shortest.data() + shortest.size(), exponent);
  const auto digits = static_cast<int>(std::ranges::count_if(mantissa, absl::ascii_isdigit));
  const int decimals = digits - 1 + (is_below_one ? exponent : -exponent);
  if (decimals <= 0 && -decimals <= kTrailingZerosMax) {
    std::string whole(mantissa);
    std::erase(whole, '.');
    return whole.append(static_cast<size_t>(-decimals), '0');
  }
  if (decimals > 0 && (decimals <= kDecimalsMax || exponent <= kPlainExponentMax))
    return {buffer, std::to_chars(buffer, std::end(buffer), number, std::chars_format::fixed).ptr};
  return absl::StrCat(AbslText(mantissa), is_below_one ? "e-" : "e+", exponent);
}

}  // namespace henge
