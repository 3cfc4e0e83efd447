#include "core/model/ring/cluster_health.h"

#include <algorithm>
#include <compare>
#include <limits>
#include <set>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"

namespace henge {
namespace {

constexpr std::string_view kDefaultBucket = "default";

// How many members that serve a partition can count on.
struct Reach {
  int owners = 0;
  int present = 0;
  int readers = 0;
  int strict_readers = 0;
  int writers = 0;
  int strict_writers = 0;  // without those that stand in for owners

  auto operator<=>(const Reach&) const = default;
};

// How many more of them may fail before the bucket lacks a quorum there; below 0: it lacks one.
struct Spare {
  int read;
  int write;
};

Spare SpareOf(const Bucket& bucket, const Reach& reach) {
  // As the coordinator does: a default above the number of owners means all of them.
  const auto needed = [owners = reach.owners](uint32_t quorum) {
    return quorum == 0 ? owners / 2 + 1 : std::min(static_cast<int>(quorum), owners);
  };
  const int read = needed(bucket.read_quorum);
  const int write = needed(bucket.write_quorum);
  if (bucket.mode != BucketMode::kStrict) return {reach.readers - read, reach.writers - write};
  // P14: N-R+1 owners must hold the answer of a strict read.
  return {std::min(reach.strict_readers - read, reach.present - (reach.owners - read + 1)),
          reach.strict_writers - write};
}

// The members that serve, and that one coordinator reaches.
class Sight {
 public:
  Sight(std::map<MemberId, ServingMember> serving, const std::set<MemberId>& unreached) : members_(std::move(serving)) {
    for (MemberId member : unreached) members_.erase(member);
    for (const auto& [id, member] : members_) writers_ += member.writes ? 1 : 0;
  }

  // A partition that moves has a second list. A strict write needs its quorum there, too (P27).
  Reach ReachOf(std::span<const MemberId> owners, std::span<const MemberId> others) const {
    Reach reach = Count(owners);
    if (!others.empty()) reach.strict_writers = std::min(reach.strict_writers, Count(others).strict_writers);
    return reach;
  }

 private:
  Reach Count(std::span<const MemberId> owners) const {
    Reach reach{.owners = static_cast<int>(owners.size()), .writers = writers_};
    for (MemberId owner : owners) {
      const auto found = members_.find(owner);
      if (found == members_.end()) continue;
      const ServingMember& member = found->second;
      ++reach.present;
      reach.readers += member.reads ? 1 : 0;
      reach.strict_readers += member.reads && member.strict_reads ? 1 : 0;
      reach.strict_writers += member.writes ? 1 : 0;
    }
    return reach;
  }

  std::map<MemberId, ServingMember> members_;
  int writers_ = 0;
};

// One for each set of broken links; usually one in all.
std::vector<Sight> SightsOf(const std::map<MemberId, ServingMember>& serving) {
  std::set<std::set<MemberId>> broken;
  for (const auto& [id, member] : serving) {
    std::set<MemberId> unreached = member.unreached;
    std::erase_if(unreached, [&serving](MemberId other) { return !serving.contains(other); });
    broken.insert(std::move(unreached));
  }
  if (broken.empty()) broken.emplace();
  std::vector<Sight> sights;
  sights.reserve(broken.size());
  for (const std::set<MemberId>& unreached : broken) sights.emplace_back(serving, unreached);
  return sights;
}

// How many partitions have each combination of reaches, one for each sight. There are few combinations.
std::map<std::set<Reach>, int> CountReaches(const Ring& ring, const std::vector<Sight>& sights) {
  std::map<std::set<Reach>, int> partitions;
  int* count = nullptr;
  std::span<const MemberId> last_owners;
  std::span<const MemberId> last_others;
  for (int p = 0; p < kPartitionCount; ++p) {
    const PartitionId partition(static_cast<uint16_t>(p));
    const std::span<const MemberId> owners = ring.Owners(partition);
    const std::span<const MemberId> others = ring.Others(partition);
    if (count == nullptr || !std::ranges::equal(owners, last_owners) || !std::ranges::equal(others, last_others)) {
      std::set<Reach> reaches;
      for (const Sight& sight : sights) reaches.insert(sight.ReachOf(owners, others));
      count = &partitions[reaches];
      last_owners = owners;
      last_others = others;
    }
    ++*count;
  }
  return partitions;
}

struct BucketHealth {
  int unreadable = 0;
  int unwritable = 0;
  int may_fail = std::numeric_limits<int>::max();
};

BucketHealth HealthOfBucket(const Bucket& bucket, const std::map<std::set<Reach>, int>& partitions) {
  BucketHealth health;
  for (const auto& [reaches, count] : partitions) {
    bool readable = false;
    bool writable = false;
    for (const Reach& reach : reaches) {
      const Spare spare = SpareOf(bucket, reach);
      readable = readable || spare.read >= 0;
      writable = writable || spare.write >= 0;
      health.may_fail = std::min({health.may_fail, spare.read, spare.write});
    }
    health.unreadable += readable ? 0 : count;
    health.unwritable += writable ? 0 : count;
  }
  return health;
}

std::string PartText(int partitions, const char* what) {
  if (partitions == kPartitionCount) return absl::StrCat("no key can be ", what);
  const int permille = (partitions * 1000 + kPartitionCount / 2) / kPartitionCount;
  return absl::StrCat(permille / 10, ".", permille % 10, " % of the keys can't be ", what);
}

}  // namespace

bool TakesPuts(std::string_view disk) { return disk != "control-only" && disk != "full"; }

ClusterHealth HealthOf(const Ring& ring, const std::map<MemberId, ServingMember>& serving, int answering) {
  const int members = static_cast<int>(ring.state().members.size());
  ClusterHealth health{
      .members = members, .answering = answering, .serving = static_cast<int>(serving.size()), .may_fail = members};
  const std::map<std::set<Reach>, int> partitions = CountReaches(ring, SightsOf(serving));
  const Bucket* const found = ring.state().FindBucket(kDefaultBucket);
  const BucketHealth standard = HealthOfBucket(found == nullptr ? Bucket() : *found, partitions);
  health.unreadable = standard.unreadable;
  health.unwritable = standard.unwritable;
  health.may_fail = std::min(health.may_fail, standard.may_fail);
  for (const Bucket& bucket : ring.state().buckets) {
    if (bucket.name == kDefaultBucket) continue;
    const BucketHealth of_bucket = HealthOfBucket(bucket, partitions);
    health.may_fail = std::min(health.may_fail, of_bucket.may_fail);
    if (of_bucket.unreadable + of_bucket.unwritable > 0) health.without_quorum.push_back(bucket.name);
  }
  health.may_fail = std::max(health.may_fail, 0);
  health.data_lost = std::ranges::any_of(serving, [](const auto& member) { return member.second.reports_loss; });
  return health;
}

std::vector<std::string> BucketsWithoutMargin(const ClusterState& state) {
  const int members = static_cast<int>(state.members.size());
  const int owners = std::min(members, static_cast<int>(state.replicas));
  const Reach all{owners, owners, owners, owners, members, owners};
  std::vector<std::string> names;
  for (const Bucket& bucket : state.buckets) {
    const Spare spare = SpareOf(bucket, all);
    if (std::min(spare.read, spare.write) <= 0) names.push_back(bucket.name);
  }
  return names;
}

std::string BucketsText(const std::vector<std::string>& buckets) {
  constexpr size_t kNamesMax = 3;
  const size_t named = std::min(buckets.size(), kNamesMax);
  std::string text = buckets.size() == 1 ? "bucket " : "buckets ";
  for (size_t i = 0; i < named; ++i) absl::StrAppend(&text, i == 0 ? "" : ", ", buckets[i]);
  if (buckets.size() > named) absl::StrAppend(&text, " and ", buckets.size() - named, " more");
  return text;
}

std::string TextOf(const ClusterHealth& health) {
  std::string text =
      absl::StrCat(health.serving, " of ", health.members, health.members == 1 ? " member" : " members",
                   health.serving == 1 ? " serves. " : " serve. ", health.data_lost ? "Data was lost. " : "");
  if (health.whole()) {
    absl::StrAppend(&text, "All keys can be read and written; ");
    if (health.members == 1) return absl::StrCat(text, "there is no other copy");
    if (health.may_fail == 0) return absl::StrCat(text, "no other may fail");
    return absl::StrCat(text, health.may_fail, " more may fail");
  }
  if (health.unreadable + health.unwritable == 0) {
    return absl::StrCat(text, "There is no quorum for all keys of ", BucketsText(health.without_quorum));
  }
  absl::StrAppend(&text, "There is no quorum: ");
  if (health.unreadable == health.unwritable) return text + PartText(health.unreadable, "read or written");
  if (health.unreadable > 0) absl::StrAppend(&text, PartText(health.unreadable, "read"));
  if (health.unreadable > 0 && health.unwritable > 0) absl::StrAppend(&text, ", ");
  if (health.unwritable > 0) absl::StrAppend(&text, PartText(health.unwritable, "written"));
  return text;
}

const PreferenceList& OwnersAfterMoves(const ClusterState& state, PartitionId partition) {
  const auto move = state.moves.find(partition);
  const bool has_new_list = move != state.moves.end() && move->second.step < MoveStep::kSwitched;
  return has_new_list ? move->second.others : state.owners[partition.value()];
}

int CountShortOfCopies(const ClusterState& state) {
  const auto able =
      std::count_if(state.members.begin(), state.members.end(), [](const Member& m) { return m.MayOwn(); });
  const size_t copies = std::min(static_cast<size_t>(able), size_t{state.replicas});
  int partitions = 0;
  for (size_t p = 0; p < state.owners.size(); ++p) {
    partitions += OwnersAfterMoves(state, PartitionId(static_cast<uint16_t>(p))).size() < copies ? 1 : 0;
  }
  return partitions;
}

}  // namespace henge
