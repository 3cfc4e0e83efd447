#include "redis/model/types/decimal.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"

namespace henge {
namespace {

// Parse accepts more than kExactDigitsMax, because a sum may combine one number's integer part with another's fraction.
constexpr int kParsedDigitsMax = 4 * kExactDigitsMax;

}  // namespace

std::optional<Decimal> Decimal::Parse(std::string_view text) {
  if (text.size() > kParsedDigitsMax) return std::nullopt;
  Decimal number;
  number.negative_ = text.starts_with('-');
  if (number.negative_ || text.starts_with('+')) text.remove_prefix(1);
  int exponent = 0;
  if (const size_t at = text.find_first_of("eE"); at != std::string_view::npos) {
    if (!absl::SimpleAtoi(std::string(text.substr(at + 1)), &exponent)) return std::nullopt;
    if (exponent < -kParsedDigitsMax || exponent > kParsedDigitsMax) return std::nullopt;
    text = text.substr(0, at);
  }
  std::string& digits = number.digits_ = text;
  if (const size_t point = digits.find('.'); point != std::string::npos) {
    digits.erase(point, 1);
    exponent -= static_cast<int>(digits.size() - point);
  }
  if (digits.empty() || !std::ranges::all_of(digits, absl::ascii_isdigit)) return std::nullopt;
  digits.append(static_cast<size_t>(std::max(exponent, 0)), '0');
  number.fraction_ = static_cast<size_t>(std::max(-exponent, 0));
  if (digits.size() <= number.fraction_) digits.insert(0, number.fraction_ + 1 - digits.size(), '0');
  return number;
}

void Decimal::Widen(size_t whole, size_t fraction) {
  digits_.append(fraction - std::exchange(fraction_, fraction), '0');
  digits_.insert(0, whole + fraction - digits_.size(), '0');
}

Decimal operator+(Decimal one, Decimal other) {
  const size_t whole = 1 + std::max(one.digits_.size() - one.fraction_, other.digits_.size() - other.fraction_);
  const size_t fraction = std::max(one.fraction_, other.fraction_);
  one.Widen(whole, fraction);
  other.Widen(whole, fraction);
  if (one.digits_ < other.digits_) std::swap(one, other);
  const int sign = one.negative_ == other.negative_ ? 1 : -1;
  int carry = 0;
  for (size_t i = one.digits_.size(); i-- > 0;) {
    const int raised = 10 + (one.digits_[i] - '0') + sign * (other.digits_[i] - '0') + carry;
    one.digits_[i] = static_cast<char>('0' + raised % 10);
    carry = raised / 10 - 1;
  }
  return one;
}

Decimal operator-(Decimal one, Decimal other) {
  other.negative_ = !other.negative_;
  return std::move(one) + std::move(other);
}

std::string Decimal::Text() const {
  const size_t last = digits_.find_last_not_of('0');
  if (last == std::string::npos) return "0";
  const size_t point = digits_.size() - fraction_;
  const size_t first = std::min(digits_.find_first_not_of('0'), point - 1);
  std::string text(negative_ ? 1 : 0, '-');
  text.append(digits_, first, point - first);
  if (last >= point) text.append(1, '.').append(digits_, point, last + 1 - point);
  return text;
}

}  // namespace henge
