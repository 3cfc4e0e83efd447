#include "tools/cli/common/flags.h"

#include <algorithm>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "core/base/quantity.h"
#include "core/base/status_macros.h"

namespace henge::cli {
namespace {

// A deadline so far ahead still fits the 64 bits of a clock that counts nanoseconds.
constexpr std::chrono::hours kDurationMax{36'500 * 24};

bool EndsWith(const std::string& text, const std::string& suffix) {
  return text.size() > suffix.size() && text.compare(text.size() - suffix.size(), suffix.size(), suffix) == 0;
}

// However long it is.
absl::StatusOr<std::chrono::milliseconds> ParsePositiveTime(const std::string& text) {
  const bool bare = text.find_first_not_of("0123456789.") == std::string::npos;
  const std::optional<int64_t> milliseconds = ParseMilliseconds(bare ? text + "s" : text);
  if (milliseconds.value_or(0) > 0) return std::chrono::milliseconds(*milliseconds);
  if (milliseconds == 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", text, "' leaves no time: write a duration above 0, such as 10s"));
  }
  return absl::InvalidArgumentError(
      absl::StrCat("'", text, "' is not a duration: write numbers with ms, s, m, h or d, such as 500ms or 2h30m"));
}

}  // namespace

absl::StatusOr<ConsistencyFlag> ParseConsistency(const std::string& text) {
  const std::string kStrict = ",strict";
  ConsistencyFlag flag;
  std::string level = text;
  if (EndsWith(text, kStrict)) {
    flag.strict = true;
    level.resize(text.size() - kStrict.size());
  }
  if (level == "quorum") return flag;
  if (level == "all") {
    flag.kind = ConsistencyFlag::Kind::kAll;
    return flag;
  }
  flag.kind = ConsistencyFlag::Kind::kCount;
  if (level == "one") {
    flag.count = 1;
    return flag;
  }
  if (absl::SimpleAtoi(level, &flag.count) && flag.count >= 1 && flag.count <= kReplicasMax) return flag;
  return absl::InvalidArgumentError(
      absl::StrCat("'", text, "' is not a consistency level: write one, quorum, all or a number of replicas from 1 to ",
                   kReplicasMax, ", and ',strict' after it for owners only"));
}

Quorum ToQuorum(const ConsistencyFlag& flag, uint32_t replicas) {
  Quorum quorum;
  if (flag.kind == ConsistencyFlag::Kind::kAll) quorum.replicas = replicas;
  if (flag.kind == ConsistencyFlag::Kind::kCount) quorum.replicas = flag.count;
  quorum.strict = flag.strict;
  return quorum;
}

absl::StatusOr<std::chrono::milliseconds> ParseDuration(const std::string& text) {
  HENGE_ASSIGN_OR_RETURN(const std::chrono::milliseconds time, ParsePositiveTime(text));
  if (time <= kDurationMax) return time;
  return absl::InvalidArgumentError(absl::StrCat("'", text, "' is too long: write at most 36500d, a hundred years"));
}

absl::StatusOr<std::chrono::milliseconds> ParseTtl(const std::string& text) {
  if (text == "none") return std::chrono::milliseconds(0);
  const bool below_zero = text.starts_with('-');
  const bool zero = text.starts_with('0') && text.find_first_of("123456789") == std::string::npos;
  if (below_zero || zero) {
    return absl::InvalidArgumentError(absl::StrCat("a TTL of ", text, " leaves a value no time: write how long it ",
                                                   "lasts, such as 2h30m, or none for a value that lasts forever"));
  }
  // Beside hours or seconds it can only be minutes.
  if (text.find('M') != std::string::npos && text.find_first_of("hHsSiI") == std::string::npos) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the TTL ", text,
        " is ambiguous, since M could be minutes or months: ", "write m for minutes, or days, such as 30d"));
  }
  // More digits than a hundred years have, in milliseconds or in any other unit.
  const size_t digits_max = absl::EndsWithIgnoreCase(text, "ms") ? 13 : 10;
  if (std::min(text.find_first_not_of("0123456789"), text.size()) > digits_max) return CheckTtl(UINT64_MAX);
  HENGE_ASSIGN_OR_RETURN(const std::chrono::milliseconds ttl, ParsePositiveTime(text));
  HENGE_RETURN_IF_ERROR(CheckTtl(static_cast<uint64_t>(ttl.count())));
  return ttl;
}

}  // namespace henge::cli
