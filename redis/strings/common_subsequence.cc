#include "redis/strings/common_subsequence.h"

#include <algorithm>

namespace henge {

std::vector<CommonRun> LongestCommonRuns(std::string_view a, std::string_view b) {
  std::vector<bool> skips_a(a.size() * b.size());
  std::vector<uint32_t> lengths(b.size());  // The LCS length of each prefix of `b` with the bytes of `a` so far.
  size_t cell = 0;
  for (const char byte : a) {
    uint32_t without_both = 0;
    uint32_t without_b = 0;
    for (size_t j = 0; j < b.size(); ++j, ++cell) {
      const uint32_t without_a = lengths[j];
      skips_a[cell] = without_a > without_b;
      lengths[j] = without_b = byte == b[j] ? without_both + 1 : std::max(without_a, without_b);
      without_both = without_a;
    }
  }

  std::vector<CommonRun> runs;
  int64_t length = 0;
  for (int64_t i = std::ssize(a) - 1, j = std::ssize(b) - 1; i >= 0 && j >= 0;) {
    if (a[i] != b[j]) {
      --(skips_a[i * b.size() + j] ? i : j);
      length = 0;
      continue;
    }
    if (length == 0) runs.emplace_back();
    runs.back() = {i--, j--, ++length};
  }
  return runs;
}

}  // namespace henge
