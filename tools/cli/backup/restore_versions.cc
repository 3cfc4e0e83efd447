#include "tools/cli/backup/restore_versions.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "storage/model/restored.h"
#include "tools/cli/common/cluster_version.h"

namespace henge::cli {
namespace {

constexpr ReleaseLevel kFirstUndeletingRelease{6};

}  // namespace

absl::Status CheckRestoreVersions(const RestoreWish& wish, ReleaseLevel level,
                                  const std::map<MemberId, ReleaseLevel>& releases) {
  for (const WantedBucket& bucket : wish.buckets) {
    const absl::Status fits = CheckLevelOfRecords(*bucket.from, wish.then.level, level);
    if (!fits.ok()) return {fits.code(), absl::StrCat(fits.message(), ". Nothing was restored")};
  }
  for (const auto& [member, release] : releases) {
    if (!wish.undeletes || release >= kFirstUndeletingRelease) continue;
    return absl::FailedPreconditionError(absl::StrCat("--undelete needs henged ", ReleaseOf(kFirstUndeletingRelease),
                                                      " or later on all nodes, and ", wish.now.NameOf(member), " runs ",
                                                      ReleaseOf(release), ": upgrade it first. Nothing was restored"));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<size_t>> FitToUpgrade(Context& context, const BackupNodes& nodes, std::vector<size_t> able,
                                                 const RestoreWish& wish) {
  const ReleaseLevel level = FetchClusterLevel(context);
  if (level == kKnownLevels.newest) return able;
  const std::map<MemberId, ReleaseLevel> releases = FetchMemberReleases(context, wish.now);
  if (absl::Status fits = CheckRestoreVersions(wish, level, releases); !fits.ok()) return fits;
  const auto release_of = [&](size_t node) {
    const auto found = releases.find(nodes.nodes()[node].id);
    return found == releases.end() ? ReleaseLevel() : found->second;
  };
  ReleaseLevel latest;
  for (const size_t node : able) latest = std::max(latest, release_of(node));
  std::erase_if(able, [&](size_t node) { return release_of(node) != latest; });
  return able;
}

}  // namespace henge::cli
