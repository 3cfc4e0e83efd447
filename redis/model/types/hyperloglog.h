// A HyperLogLog in the string format of Redis, so that a value can be moved between Henge and Redis. Does no I/O.
//
//   string := "HYLL" encoding(1) unused(3) cached_count(8) registers
//   dense (encoding 0):  6 bits for each register, the lowest bit first
//   sparse (encoding 1): runs. 00nnnnnn and 01nnnnnn nnnnnnnn are n+1 zeros; 1vvvvvnn is n+1 times the value v+1.
//
// The highest bit of the cached count marks the count as stale. Each change sets that bit.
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

  // Raises each register to its value in `text`. Returns false if `text` is invalid; some registers may then be raised.
  [[nodiscard]] bool Merge(std::string_view text);
  // Adds an element. Returns whether a register rose.
  bool Add(std::string_view element);
  int64_t Count() const;
  // Returns the sparse encoding if that is short and no dense string was merged, and the dense encoding otherwise.
  std::string Encode() const;

  bool operator==(const HyperLogLog&) const = default;

 private:
  std::array<uint8_t, kRegisters> registers_ = {};
  bool dense_ = false;
};

// Returns whether `text` has a valid header. It doesn't check the runs of the sparse encoding.
bool IsHyperLogLog(std::string_view text);

// Adds `elements` to the HyperLogLog in `text`. Returns whether a register rose, or nullopt if `text` is invalid. A
// dense string is changed in place.
std::optional<bool> AddToHyperLogLog(std::span<const std::string> elements, std::string* text);

// Returns a HyperLogLog with the maximum of each register, or `newer` if either input is invalid.
std::string JoinHyperLogLogs(std::string_view newer, std::string_view older);

}  // namespace henge
