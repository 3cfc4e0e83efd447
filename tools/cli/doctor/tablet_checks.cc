#include "tools/cli/doctor/tablet_checks.h"

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace henge::cli {
namespace {

constexpr double kTabletLoadWarn = 1.3;

// Clients don't learn from the cluster state whether a bucket is shared.
std::string WayToMoreTablets(const Bucket& bucket, const std::string& count) {
  if (bucket.cache.has_value()) return absl::StrCat("drop the cache, and create it again with --tablets ", count);
  return absl::StrCat("run 'henge bucket convert ", bucket.name, " --tablets ", count,
                      "'. If sites share the bucket, export it and import it into a new one instead");
}

// The member's part of the slots, as their first owner or as any owner, divided by its part of the ring.
double TabletLoadOf(const ExaminedCluster& cluster, const TabletMap& tablets, const MemberAnswer& answer) {
  if (answer.ownership.owned == 0) return 0;
  double ring_copies = 0;
  for (const MemberAnswer& any : cluster.answers) ring_copies += any.ownership.owned;
  double owned = 0;
  double first = 0;
  for (const Tablet& tablet : tablets.listed()) {
    const std::span<const MemberId> owners = cluster.ring.Owners(tablet.partition);
    if (std::ranges::count(owners, answer.member->id) == 0) continue;
    owned += tablet.slots();
    if (owners.front() == answer.member->id) first += tablet.slots();
  }
  return std::max(owned, first * ring_copies / kPartitionCount) / answer.ownership.owned;
}

void CheckTabletLoads(const ExaminedCluster& cluster, const Bucket& bucket, std::vector<Finding>* findings) {
  std::string busiest;
  double highest = kTabletLoadWarn;
  for (const MemberAnswer& answer : cluster.answers) {
    const double load = TabletLoadOf(cluster, bucket.tablets, answer);
    if (load <= highest) continue;
    highest = load;
    busiest = answer.member->name;
  }
  if (busiest.empty()) return;
  const size_t more = std::min(2 * bucket.tablets.size(), kTabletsOfBucketMax);
  findings->push_back({Urgency::kWarning, busiest,
                       absl::StrFormat("it has %.2f times its share of the tablets of bucket %s", highest, bucket.name),
                       absl::StrCat("if 'henge cluster plan' has moves, commit them. Otherwise ",
                                    WayToMoreTablets(bucket, absl::StrCat(more)))});
}

}  // namespace

void CheckTablets(const ExaminedCluster& cluster, std::vector<Finding>* findings) {
  const ClusterState& state = cluster.ring.state();
  if (!state.moves.empty()) return;
  size_t shards = 0;
  for (const MemberAnswer& answer : cluster.answers) {
    if (answer.ownership.owned > 0) shards += answer.status.ok() ? answer.status->shards : 1;
  }
  for (const Bucket& bucket : state.buckets) {
    if (!bucket.tablets.is_ranged()) continue;
    if (bucket.tablets.size() >= std::min(shards, kTabletsOfBucketMax)) {
      CheckTabletLoads(cluster, bucket, findings);
      continue;
    }
    findings->push_back({Urgency::kWarning, "cluster",
                         absl::StrCat("bucket ", bucket.name, " has too few tablets: its commands run on at most ",
                                      bucket.tablets.size(), " of the ", shards, " shards"),
                         WayToMoreTablets(bucket, "auto")});
  }
}

}  // namespace henge::cli
