// A HyperLogLog in the string format of Redis, so that it can be moved between the two. Pure.
//
//   string := "HYLL" encoding(1) unused(3) cached_count(8) registers
//   dense (encoding 0):  6 bits for each register, the lowest bit first
//   sparse (encoding 1): runs. 00nnnnnn and 01nnnnnn nnnnnnnn are n+1 zeros; 1vvvvvnn is n+1 times the value v+1.
//
// The highest bit of the cached count says that it is stale. Each change sets that bit.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace henge {

class HyperLogLog {
 public:
  static constexpr size_t kRegisters = 16384;

  // Raises each register to that of `text`. False, with some raised, if `text` is invalid.
  [[nodiscard]] bool Merge(std::string_view text);
  // Whether a register has risen.
  bool Add(std::string_view element);
  int64_t Count() const;
  // Sparse while that is short, unless a dense string was merged.
  std::string Encode() const;

  bool operator==(const HyperLogLog&) const = default;

 private:
  std::array<uint8_t, kRegisters> registers_ = {};
  bool dense_ = false;
};

// Checks the header, but not the runs of a sparse one.
bool IsHyperLogLog(std::string_view text);

// Whether a register has risen; nothing if `text` is invalid. A dense one is changed without decoding it.
std::optional<bool> AddToHyperLogLog(std::span<const std::string> elements, std::string* text);

// The maximum of each register; `newer` if either is invalid.
std::string JoinHyperLogLogs(std::string_view newer, std::string_view older);

}  // namespace henge
