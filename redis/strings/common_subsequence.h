// Computes the longest common subsequence of two strings, for the command LCS.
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

// Returns the runs of a longest common subsequence, the last run first. If several subsequences are equally long, it
// picks the same one as Redis. Needs one step of work and one bit of memory for each pair of a byte of `a` and a byte
// of `b`.
std::vector<CommonRun> LongestCommonRuns(std::string_view a, std::string_view b);

}  // namespace henge
