// A string as bits, the highest bit of each byte first. Bits beyond its end read as 0. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/numeric/int128.h"

namespace henge {

bool BitAt(std::string_view text, int64_t bit);
// From `first` to `last`, which both lie in the string.
int64_t CountBits(std::string_view text, int64_t first, int64_t last);
std::optional<int64_t> FindBit(std::string_view text, bool wanted, int64_t first, int64_t last);

enum class BitOverflow : uint8_t { kWrap, kSaturate, kFail };

// An integer within a string: of up to 64 bits with a sign, or 63 without.
struct BitField {
  int64_t offset = 0;
  int width = 1;
  bool is_signed = false;

  // The size of a string that holds it.
  uint64_t bytes() const { return (offset + width + 7) / 8; }
  int64_t Read(std::string_view text) const;
  // Says whether it has turned a 1 into a 0.
  bool Write(int64_t value, std::string* text) const;
  std::optional<int64_t> Fit(absl::int128 value, BitOverflow overflow) const;
};

}  // namespace henge
