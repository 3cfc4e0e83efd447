// Pure functions that treat a string as bits, the highest bit of each byte first. Bits beyond the string's end read as
// 0.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/numeric/int128.h"

namespace henge {

bool BitAt(std::string_view text, int64_t bit);
// These examine the bits from `first` to `last`, inclusive. Both must lie in the string.
int64_t CountBits(std::string_view text, int64_t first, int64_t last);
std::optional<int64_t> FindBit(std::string_view text, bool wanted, int64_t first, int64_t last);

enum class BitOverflow : uint8_t { kWrap, kSaturate, kFail };

// An integer field within a string. It has up to 64 bits if it is signed, and up to 63 if not.
struct BitField {
  int64_t offset = 0;
  int width = 1;
  bool is_signed = false;

  // Returns the size of the shortest string that holds the field.
  uint64_t bytes() const { return (offset + width + 7) / 8; }
  int64_t Read(std::string_view text) const;
  // Writes the field into `text`, which must be long enough. Returns whether that turned any 1 into a 0.
  bool Write(int64_t value, std::string* text) const;
  std::optional<int64_t> Fit(absl::int128 value, BitOverflow overflow) const;
};

}  // namespace henge
