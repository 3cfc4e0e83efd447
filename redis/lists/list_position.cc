#include "redis/lists/list_position.h"

#include <algorithm>
#include <cstddef>

namespace henge {
namespace {

constexpr size_t kDigitBytes = 8;
constexpr uint64_t kMiddleDigit = uint64_t{1} << 63;
// The distance of a new position's digit from its neighbour's, if the new item has a neighbour on one side only.
// Halving the free range instead would use up a 64-bit digit in 64 insertions.
constexpr uint64_t kDigitStride = uint64_t{1} << 44;

uint64_t DigitAt(std::string_view position, size_t at) {
  uint64_t digit = 0;
  for (size_t i = at; i < at + kDigitBytes; ++i) {
    digit = digit << 8 | (i < position.size() ? static_cast<uint8_t>(position[i]) : 0);
  }
  return digit;
}

void AppendDigit(uint64_t digit, std::string* position) {
  for (size_t i = kDigitBytes; i-- > 0;) position->push_back(static_cast<char>(digit >> (8 * i)));
}

// Completes a position by appending its last digit and the writer's id. The id's lowest bit is set: no position ends
// with a zero, so another position always fits just below it.
std::string EndPosition(std::string prefix, uint64_t digit, uint64_t writer) {
  AppendDigit(digit, &prefix);
  AppendDigit(writer | 1, &prefix);
  return prefix;
}

}  // namespace

std::string PositionBeyond(std::string_view outermost, ListEnd end, const Keyspace::Origin& origin) {
  const bool right = end == ListEnd::kRight;
  const uint64_t mirror = right ? 0 : UINT64_MAX;
  const uint64_t taken = outermost.empty() ? 0 : DigitAt(outermost, 0) ^ mirror;
  if (taken == UINT64_MAX) return PositionBetween(right ? outermost : "", right ? "" : outermost, origin.writer);
  return EndPosition("", std::max(kMiddleDigit + origin.stamp, taken + 1) ^ mirror, origin.writer);
}

std::string PositionBetween(std::string_view lower, std::string_view upper, uint64_t writer) {
  std::string prefix;
  for (size_t at = 0;; at += kDigitBytes) {
    const bool has_low = at < lower.size();
    const bool has_high = at < upper.size();
    const uint64_t low = DigitAt(lower, at);
    const uint64_t high = has_high ? DigitAt(upper, at) : UINT64_MAX;
    if (const uint64_t half = (high - low) / 2; half > 0) {
      const uint64_t step = has_low == has_high ? half : std::min(half, kDigitStride);
      return EndPosition(prefix, has_low ? low + step : high - step, writer);
    }
    AppendDigit(low, &prefix);
    if (low < high) upper = {};
  }
}

}  // namespace henge
