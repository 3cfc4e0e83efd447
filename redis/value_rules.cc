#include "redis/value_rules.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace henge {

std::optional<TimeForm> TimeFormNamed(std::string_view word) {
  if (IsWord(word, "ex")) return kInSeconds;
  if (IsWord(word, "px")) return kInMilliseconds;
  if (IsWord(word, "exat")) return kAtSecond;
  if (IsWord(word, "pxat")) return kAtMillisecond;
  return std::nullopt;
}

std::optional<int64_t> ReadExpiry(CommandCall& call, size_t at, TimeForm form, int64_t least) {
  const std::optional<int64_t> number = call.Integer(at);
  if (!number) return std::nullopt;
  int64_t ms = 0;
  if (*number >= least && !__builtin_mul_overflow(*number, form.unit_ms, &ms) &&
      !__builtin_add_overflow(ms, form.absolute ? 0 : call.keys.now_ms(), &ms)) {
    return ms;
  }
  call.reply.Error(absl::StrCat("ERR invalid expire time in '", AbslText(call.spec.name), "' command"));
  return std::nullopt;
}

std::optional<int64_t> IntegerSum(CommandCall& call, int64_t a, int64_t b) {
  int64_t sum = 0;
  if (!__builtin_add_overflow(a, b, &sum)) return sum;
  call.reply.Error("ERR increment or decrement would overflow");
  return std::nullopt;
}

std::optional<std::string> FloatSum(CommandCall& call, long double a, long double b) {
  if (!std::isfinite(a + b)) {
    call.reply.Error("ERR increment would produce NaN or Infinity");
    return std::nullopt;
  }
  std::string text = FormatRedisFloat(a + b);
  if (!call.Spend(kStepsOfElement * text.size())) return std::nullopt;  // The sum may have thousands of digits.
  return text;
}

IndexRange IndexRange::Within(int64_t size) const {
  const auto from_start = [size](int64_t index) { return index < 0 ? std::max<int64_t>(0, size + index) : index; };
  return {from_start(first), std::min(from_start(last), size - 1)};
}

std::optional<IndexRange> ReadRange(CommandCall& call, size_t at) {
  const std::optional<int64_t> first = call.Integer(at);
  const std::optional<int64_t> last = first ? call.Integer(at + 1) : std::nullopt;
  if (!last) return std::nullopt;
  return IndexRange{*first, *last};
}

bool ReadLimit(CommandCall& call, size_t at, int64_t* offset, int64_t* count) {
  const std::optional<IndexRange> numbers = ReadRange(call, at);
  if (!numbers) return false;
  *offset = numbers->first;
  *count = numbers->last;
  return true;
}

}  // namespace henge
