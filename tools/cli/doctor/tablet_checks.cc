#include "tools/cli/doctor/tablet_checks.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/model/tablets/split_need.h"
#include "tools/cli/cluster/tablet_list.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

constexpr size_t kShownTagBytesMax = 80;
constexpr double kTabletLoadWarn = 1.3;

std::string WayToMoreTablets(const Bucket& bucket, bool is_shared, const std::string& count) {
  if (is_shared)
    return absl::StrCat("a shared bucket never splits: export it, and import it into a new one with --tablets ", count);
  const char* const why = "their number was chosen for a cluster of this size: ";
  return absl::StrCat(why, "run 'henge bucket convert ", bucket.name, " --tablets ", count, "'");
}

void CheckWaitingSplits(const ExaminedCluster& cluster, std::vector<Finding>* findings) {
  for (const MemberAnswer& answer : cluster.answers) {
    if (!answer.status.ok()) continue;
    const std::optional<SplitView>& split = answer.status->split;
    if (!split.has_value() || split->waits_for.empty()) continue;
    if (split->first_slot == split->last_slot) {
      // The tablet is a single slot, which can't split. CheckLargeSlots() warns of that, except for nodes of release
      // 0.5, which report no large slots or hash tags.
      if (!answer.status->large_slots.empty()) continue;
      findings->push_back({Urgency::kWarning, answer.member->name,
                           absl::StrCat("slot ", split->first_slot, " of bucket ", split->bucket,
                                        ", or of one with the same tablets, is larger than limits.tablet_size, ",
                                        "and a single slot can't split"),
                           "spread its keys over more hash tags, or raise limits.tablet_size"});
    } else {
      findings->push_back({Urgency::kWarning, answer.member->name,
                           absl::StrCat(NameOfSplit(*split), " waits: ", split->waits_for),
                           "remove that cause if it lasts; the split then goes on by itself"});
    }
  }
}

// `large` lacks the bucket and the tag if the caller may not read them.
Finding FindingOfSlot(const ClusterState& state, const std::string& member, const LargeSlotView& large) {
  const Bucket* const bucket = large.bucket.empty() ? nullptr : state.FindBucket(large.bucket);
  const std::string size = absl::StrCat(
      large.bucket.empty() ? "" : " of bucket ", large.bucket, " has about ", HumanBytes(large.bytes),
      large.tag.empty() ? ""
                        : absl::StrCat(", mostly under the hash tag {", OneLine(large.tag, kShownTagBytesMax), "}"));
  const char* const fix = "spread its keys over more hash tags, or raise limits.tablet_size";
  if (bucket != nullptr && bucket->tablets.is_ranged()) {
    return {Urgency::kWarning, member,
            absl::StrCat("slot ", large.slot, size,
                         ". Its tablet is larger than limits.tablet_size, and a single slot can't split"),
            fix};
  }
  return {Urgency::kWarning, member,
          absl::StrCat(bucket != nullptr ? "partition " : "slot ", large.slot, size,
                       ". That is far above the average, and no plan can divide it among the members"),
          fix};
}

void CheckLargeSlots(const ExaminedCluster& cluster, std::vector<Finding>* findings) {
  // Several owners may report one slot. A report that names the bucket comes first.
  std::set<std::pair<uint32_t, std::string>> seen;
  for (const bool is_named : {true, false}) {
    for (const MemberAnswer& answer : cluster.answers) {
      if (!answer.status.ok()) continue;
      for (const LargeSlotView& large : answer.status->large_slots) {
        if (large.bucket.empty() == is_named || !seen.emplace(large.slot, large.bucket).second) continue;
        seen.emplace(large.slot, "");
        findings->push_back(FindingOfSlot(cluster.ring.state(), answer.member->name, large));
      }
    }
  }
}

// Returns the member's fraction of the bucket's slots divided by its fraction of the ring, so 1 means a fair load. The
// fraction of slots is computed twice, for the slots of which the member is the first owner and for all slots that it
// owns, and the higher result counts.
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

void CheckTabletLoads(const ExaminedCluster& cluster, const Bucket& bucket, bool is_shared,
                      std::vector<Finding>* findings) {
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
                       absl::StrCat("if 'henge cluster plan' has moves, commit them. Otherwise, ",
                                    WayToMoreTablets(bucket, is_shared, absl::StrCat(more)))});
}

}  // namespace

void CheckTablets(const ExaminedCluster& cluster, std::vector<Finding>* findings) {
  const ClusterState& state = cluster.ring.state();
  if (AreSplitsPaused(cluster.answers)) {
    findings->push_back(
        {Urgency::kWarning, "cluster", "the splits of tablets are paused", "henge cluster resume --splits"});
  } else if (state.moves.empty()) {
    CheckWaitingSplits(cluster, findings);
  }
  CheckLargeSlots(cluster, findings);
  const auto first = std::ranges::find_if(cluster.answers, [](const MemberAnswer& one) { return one.status.ok(); });
  if (!state.moves.empty() || first == cluster.answers.end()) return;
  size_t shards = 0;
  ShardCounts of_members(static_cast<int>(first->status->shards));
  for (const MemberAnswer& answer : cluster.answers) {
    if (answer.status.ok()) of_members.Set(answer.member->id, static_cast<int>(answer.status->shards));
    if (answer.ownership.owned > 0) shards += answer.status.ok() ? answer.status->shards : 1;
  }
  for (const Bucket& bucket : state.buckets) {
    const bool is_shared = std::ranges::count(first->status->shared_buckets, bucket.id.value()) > 0;
    const bool is_chosen = IsChosenFor(bucket.tablets, state, of_members);
    if (!bucket.tablets.is_ranged() || (!is_shared && !is_chosen)) continue;
    if (bucket.tablets.size() >= std::min(shards, kTabletsOfBucketMax)) {
      CheckTabletLoads(cluster, bucket, is_shared, findings);
      continue;
    }
    findings->push_back({Urgency::kWarning, "cluster",
                         absl::StrCat("bucket ", bucket.name, " has too few tablets: its commands run on at most ",
                                      bucket.tablets.size(), " of the ", shards, " shards"),
                         WayToMoreTablets(bucket, is_shared, "auto")});
  }
}

}  // namespace henge::cli
