#include "core/base/release_level.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace henge {
namespace {

constexpr uint32_t kMinorsOfMajor = 100;
constexpr ReleaseLevel kAllLevels[] = {ReleaseLevel(1), ReleaseLevel(2), ReleaseLevel(3), ReleaseLevel(4),
                                       ReleaseLevel(5), ReleaseLevel(6), ReleaseLevel(7)};

static_assert(kKnownLevels.oldest == kLevelFirst, "a stopped store of any release opens in every later one");
static_assert(kOldestSpokenLevel < kKnownLevels.newest, "a rolling upgrade needs the messages of the release before");

}  // namespace

std::span<const ReleaseLevel> AllLevels() { return kAllLevels; }

ReleaseLevel LevelAfter(ReleaseLevel level) {
  const std::span<const ReleaseLevel> all = AllLevels();
  const auto next = std::upper_bound(all.begin(), all.end(), level);
  return next == all.end() ? ReleaseLevel() : *next;
}

std::string ReleaseOf(ReleaseLevel level) {
  return absl::StrCat(level.value() / kMinorsOfMajor, ".", level.value() % kMinorsOfMajor);
}

absl::Status CheckLevel(std::string_view what, ReleaseLevel level, LevelRange known) {
  if (known.Has(level)) return absl::OkStatus();
  if (level > known.newest) {
    return absl::FailedPreconditionError(absl::StrCat(
        AbslText(what), " is at cluster version ", ReleaseOf(level), ", this program knows releases up to ",
        ReleaseOf(known.newest), ": nothing was changed. Install henged ", ReleaseOf(level), " again"));
  }
  return absl::FailedPreconditionError(absl::StrCat(
      AbslText(what), " is at cluster version ", ReleaseOf(level), ", this program knows releases from ",
      ReleaseOf(known.oldest), " on: nothing was changed. An upgrade can't skip a release: install henged ",
      ReleaseOf(LevelAfter(level)),
      " on all nodes first, and wait until 'henge cluster upgrade' says that it is done"));
}

absl::Status CheckFeature(std::string_view feature, ReleaseLevel needed, ReleaseLevel level) {
  if (level >= needed) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      AbslText(feature), " needs cluster version ", ReleaseOf(needed), ", and this cluster is at ", ReleaseOf(level),
      ": install the same henged on all nodes. 'henge cluster upgrade' says what the cluster waits for"));
}

}  // namespace henge
