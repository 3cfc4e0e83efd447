#include "redis/strings/bit_string.h"

#include <algorithm>
#include <bit>
#include <cstring>

namespace henge {
namespace {

// Returns the 64 bits from `bit` on, in native byte order. Returns nullopt unless they start at a byte and end by
// `last`.
std::optional<uint64_t> WholeWordAt(std::string_view text, int64_t bit, int64_t last) {
  if (bit % 8 != 0 || bit + 63 > last) return std::nullopt;
  uint64_t word = 0;
  std::memcpy(&word, text.data() + bit / 8, sizeof word);
  return word;
}

int64_t LowBitsAs(const BitField& field, uint64_t bits) {
  const int unused = 64 - field.width;
  bits <<= unused;
  return field.is_signed ? static_cast<int64_t>(bits) >> unused : static_cast<int64_t>(bits >> unused);
}

}  // namespace

bool BitAt(std::string_view text, int64_t bit) {
  return bit / 8 < std::ssize(text) && (text[bit / 8] & (0x80 >> (bit % 8))) != 0;
}

int64_t CountBits(std::string_view text, int64_t first, int64_t last) {
  int64_t count = 0;
  while (first <= last) {
    const std::optional<uint64_t> word = WholeWordAt(text, first, last);
    count += word ? std::popcount(*word) : BitAt(text, first);
    first += word ? 64 : 1;
  }
  return count;
}

std::optional<int64_t> FindBit(std::string_view text, bool wanted, int64_t first, int64_t last) {
  const uint64_t without = wanted ? 0 : UINT64_MAX;
  while (first <= last) {
    if (BitAt(text, first) == wanted) return first;
    first += WholeWordAt(text, first, last) == without ? 64 : 1;
  }
  return std::nullopt;
}

int64_t BitField::Read(std::string_view text) const {
  uint64_t bits = 0;
  for (int i = 0; i < width; ++i) bits = 2 * bits + BitAt(text, offset + i);
  return LowBitsAs(*this, bits);
}

bool BitField::Write(int64_t value, std::string* text) const {
  bool cleared = false;
  for (int64_t bit = offset + width - 1; bit >= offset; --bit, value >>= 1) {
    const bool wanted = (value & 1) != 0;
    if (BitAt(*text, bit) == wanted) continue;
    (*text)[bit / 8] ^= static_cast<char>(0x80 >> (bit % 8));
    cleared = cleared || !wanted;
  }
  return cleared;
}

std::optional<int64_t> BitField::Fit(absl::int128 value, BitOverflow overflow) const {
  if (overflow == BitOverflow::kWrap) return LowBitsAs(*this, absl::Int128Low64(value));
  const absl::int128 end = absl::int128(1) << (is_signed ? width - 1 : width);
  const absl::int128 nearest = std::clamp<absl::int128>(value, is_signed ? -end : 0, end - 1);
  if (nearest != value && overflow == BitOverflow::kFail) return std::nullopt;
  return static_cast<int64_t>(nearest);
}

}  // namespace henge
