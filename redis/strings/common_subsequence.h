// The longest common subsequence of two strings, for LCS. Pure.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace henge {

// A run of the subsequence whose bytes are adjacent in both strings.
struct CommonRun {
  int64_t in_a = 0;
  int64_t in_b = 0;
  int64_t length = 0;
};

// Returns the runs of a longest common subsequence, the last run first. Among several it picks the same as Redis. It
// takes one step and one bit of memory for each pair of bytes.
std::vector<CommonRun> LongestCommonRuns(std::string_view a, std::string_view b);

}  // namespace henge
