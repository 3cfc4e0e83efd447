#include "tools/cli/transfer/rules/expiry_match.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace henge::cli {
namespace {

// An expiry still matches if it is earlier than wanted by at most a tenth of the key's remaining time. That tolerance
// is clamped to the two bounds below.
constexpr int64_t kEarlierShare = 10;
constexpr int64_t kEarlierMsMin = 2000;
constexpr int64_t kEarlierMsMax = 60'000;

std::string InSeconds(int64_t at_ms, int64_t now_ms) {
  return absl::StrCat("in ", std::max<int64_t>(at_ms - now_ms, 0) / 1000, " s");
}

}  // namespace

std::optional<std::string> ExpiryDifference(std::optional<int64_t> wanted_ms, int64_t held_ms, int64_t now_ms) {
  if (!wanted_ms.has_value() || *wanted_ms == held_ms) return std::nullopt;
  if (held_ms == 0) return absl::StrCat("the key never expires, and the file says ", InSeconds(*wanted_ms, now_ms));
  const std::string held = absl::StrCat("the key expires ", InSeconds(held_ms, now_ms), ", and the file says ");
  if (*wanted_ms == 0) return held + "never";
  const int64_t earlier_ms_max = std::clamp((*wanted_ms - now_ms) / kEarlierShare, kEarlierMsMin, kEarlierMsMax);
  if (held_ms >= *wanted_ms - earlier_ms_max) return std::nullopt;
  return held + InSeconds(*wanted_ms, now_ms);
}

}  // namespace henge::cli
