// Matches the glob patterns of KEYS, SCAN and PSUBSCRIBE: *, ?, [a-z], [^a], and \ before a literal byte.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace henge {

// The maximum number of comparisons that one Glob may make, in addition to a few for each byte that it is given to
// match.
inline constexpr int64_t kGlobStepsMax = 10'000'000;
inline constexpr std::string_view kGlobTooCostly = "ERR the pattern needs too many comparisons: use a simpler one";

// Use one Glob for all texts of a command, so that the command's work is bounded. The pattern must outlive the Glob.
class Glob {
 public:
  explicit Glob(std::string_view pattern) : pattern_(pattern) {}

  bool Matches(std::string_view text);
  // Returns whether this Glob has exceeded its limit of comparisons. From then on it matches nothing.
  bool too_costly() const { return steps_ > steps_max_; }
  int64_t steps() const { return steps_; }

 private:
  std::string_view pattern_;
  int64_t steps_ = 0;
  int64_t steps_max_ = kGlobStepsMax;
};

inline bool GlobMatches(std::string_view pattern, std::string_view text) { return Glob(pattern).Matches(text); }

}  // namespace henge
