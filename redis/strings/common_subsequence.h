// The longest common subsequence of two strings, for LCS. Pure.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace henge {

// Bytes that are adjacent in both strings.
struct CommonRun {
  int64_t in_a = 0;
  int64_t in_b = 0;
  int64_t length = 0;
};

// The last run comes first. Of several longest subsequences it finds the one that Redis does. It takes a step and a bit
// of memory for each pair of bytes.
std::vector<CommonRun> LongestCommonRuns(std::string_view a, std::string_view b);

}  // namespace henge
