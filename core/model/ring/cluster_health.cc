#include "core/model/ring/cluster_health.h"

#include <algorithm>
#include <compare>
#include <cstddef>
#include <set>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/release_level.h"
#include "core/model/ring/replica_count.h"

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
  int fallbacks = 0;

  auto operator<=>(const Reach&) const = default;
};

// How many more of them may fail before the bucket lacks a quorum there; below 0: it lacks one.
struct Spare {
  int read;
  int write;
};

// P14: N-R+1 owners must hold the answer of a strict read.
int SpareOfStrictRead(const Reach& reach, int quorum) {
  return std::min(reach.strict_readers - quorum, reach.present - (reach.owners - quorum + 1));
}

Spare SpareOf(const Bucket& bucket, const Reach& reach, ReleaseLevel level) {
  const int majority = reach.owners / 2 + 1;
  // As the coordinator does: a default above the number of owners means all of them.
  const auto needed = [&](uint32_t quorum) {
    return quorum == 0 ? majority : std::min(static_cast<int>(quorum), reach.owners);
  };
  const int read = needed(bucket.read_quorum);
  const int write = needed(bucket.write_quorum);
  const bool is_before_06 = level < kLevelOfReplacingWrites;
  if (bucket.mode == BucketMode::kStrict) {
    // A smaller R is never less available than a majority.
    const int as_majority = SpareOfStrictRead(reach, is_before_06 ? read : std::max(read, majority));
    return {std::max(SpareOfStrictRead(reach, read), as_majority), reach.strict_writers - write};
  }
  const auto with_one_owner = [&reach](int quorum) {
    return std::min(reach.readers - 1, reach.readers + reach.fallbacks - quorum);
  };
  if (bucket.typed) {
    // T7: an owner with W nodes in reach serves alone.
    const int served = std::max(reach.readers - majority, with_one_owner(write));
    return {served, std::min(served, reach.writers - write)};
  }
  return {is_before_06 ? reach.readers - read : with_one_owner(read), reach.writers - write};
}

// Some coordinators, and the members that each of them reaches.
class Sight {
 public:
  Sight(std::map<MemberId, ServingMember> members, const std::set<MemberId>& unreached, std::set<MemberId> coordinators)
      : members_(std::move(members)), coordinators_(std::move(coordinators)) {
    for (MemberId member : unreached) members_.erase(member);
    replicas_ = members_;
    // A member that waits may lack more than its links, so those that serve don't count on it.
    if (Serves()) std::erase_if(replicas_, [](const auto& one) { return one.second.waiting; });
    for (const auto& [id, member] : replicas_) writers_ += member.writes ? 1 : 0;
  }

  const std::set<MemberId>& coordinators() const { return coordinators_; }
  bool Sees(MemberId member) const { return members_.contains(member); }
  bool Serves() const {
    return std::ranges::any_of(coordinators_, [this](MemberId one) { return !members_.at(one).waiting; });
  }

  // A partition that moves has a second list. A strict write needs its quorum there, too (P27).
  Reach ReachOf(std::span<const MemberId> owners, std::span<const MemberId> others) const {
    Reach reach = Count(owners);
    if (others.empty()) return reach;
    // The lists may differ in length, so the other one counts by how far it is from its own majority.
    const int greater_majority = static_cast<int>(owners.size() / 2) - static_cast<int>(others.size() / 2);
    reach.strict_writers = std::min(reach.strict_writers, Count(others).strict_writers + greater_majority);
    return reach;
  }

 private:
  Reach Count(std::span<const MemberId> owners) const {
    Reach reach{.owners = static_cast<int>(owners.size()), .writers = writers_};
    for (MemberId owner : owners) {
      const auto found = replicas_.find(owner);
      if (found == replicas_.end()) continue;
      const ServingMember& member = found->second;
      ++reach.present;
      reach.readers += member.reads ? 1 : 0;
      reach.strict_readers += member.reads && member.strict_reads ? 1 : 0;
      reach.strict_writers += member.writes ? 1 : 0;
    }
    reach.fallbacks = static_cast<int>(replicas_.size()) - reach.present;
    return reach;
  }

  std::map<MemberId, ServingMember> members_;
  std::set<MemberId> coordinators_;
  std::map<MemberId, ServingMember> replicas_;  // the members that count for quorums
  int writers_ = 0;
};

// One for each set of broken links, in the order of their first members; usually one in all.
std::vector<Sight> SightsOf(const std::map<MemberId, ServingMember>& members) {
  std::map<std::set<MemberId>, std::set<MemberId>> coordinators;
  for (const auto& [id, member] : members) {
    std::set<MemberId> unreached = member.unreached;
    std::erase_if(unreached, [&members, self = id](MemberId one) { return one == self || !members.contains(one); });
    coordinators[std::move(unreached)].insert(id);
  }
  std::vector<Sight> sights;
  sights.reserve(coordinators.size());
  for (const auto& [unreached, its] : coordinators) sights.emplace_back(members, unreached, its);
  std::ranges::sort(sights, {}, &Sight::coordinators);
  return sights;
}

bool IsPartitioned(const std::vector<Sight>& sights) {
  if (sights.empty()) return false;
  // The coordinators of one sight reach each other, and the same others.
  const auto sees = [](const Sight& one, const Sight& other) {
    return std::ranges::any_of(other.coordinators(), [&one](MemberId member) { return one.Sees(member); });
  };
  std::vector<size_t> linked = {0};
  for (size_t next = 0; next < linked.size(); ++next) {
    const Sight& from = sights[linked[next]];
    for (size_t i = 0; i < sights.size(); ++i) {
      const bool is_new = std::ranges::find(linked, i) == linked.end();
      if (is_new && (sees(from, sights[i]) || sees(sights[i], from))) linked.push_back(i);
    }
  }
  return linked.size() < sights.size();
}

// For each sight, what the members reach that may coordinate its requests for one partition.
using Routes = std::vector<std::set<Reach>>;

Routes RoutesOf(const std::vector<Sight>& sights, std::span<const MemberId> owners, std::span<const MemberId> others) {
  Routes routes(sights.size());
  for (size_t from = 0; from < sights.size(); ++from) {
    const Sight& sight = sights[from];
    const bool has_owner =
        std::ranges::any_of(owners, [&](MemberId one) { return sight.coordinators().contains(one); });
    // A member that is no owner forwards a request to one that it reaches.
    for (const Sight& next : has_owner ? std::span<const Sight>() : sights) {
      const auto takes_it = [&](MemberId owner) { return sight.Sees(owner) && next.coordinators().contains(owner); };
      if (std::ranges::any_of(owners, takes_it)) routes[from].insert(next.ReachOf(owners, others));
    }
    if (routes[from].empty()) routes[from].insert(sight.ReachOf(owners, others));
  }
  return routes;
}

// The routes of all partitions. Few of them differ.
class RouteTable {
 public:
  RouteTable(const Ring& ring, const std::vector<Sight>& sights) {
    std::span<const MemberId> last_owners;
    std::span<const MemberId> last_others;
    auto routes = partitions_.end();
    for (int p = 0; p < kPartitionCount; ++p) {
      const PartitionId partition(static_cast<uint16_t>(p));
      const std::span<const MemberId> owners = ring.Owners(partition);
      const std::span<const MemberId> others = ring.Others(partition);
      if (p == 0 || !std::ranges::equal(owners, last_owners) || !std::ranges::equal(others, last_others)) {
        routes = partitions_.try_emplace(RoutesOf(sights, owners, others)).first;
        last_owners = owners;
        last_others = others;
      }
      ++routes->second;
      by_partition_.push_back(&routes->first);
    }
  }

  // The routes to the partitions of `bucket`, each with a number of partitions.
  std::vector<std::pair<const Routes*, int>> Of(const Bucket& bucket) const {
    std::vector<std::pair<const Routes*, int>> used;
    for (const Tablet& tablet : bucket.tablets.listed()) used.emplace_back(by_partition_[tablet.partition.value()], 1);
    if (!used.empty()) return used;
    for (const auto& [routes, count] : partitions_) used.emplace_back(&routes, count);
    return used;
  }

 private:
  std::map<Routes, int> partitions_;
  std::vector<const Routes*> by_partition_;
};

// How many partitions lack a quorum.
struct Shortfall {
  int unreadable = 0;
  int unwritable = 0;

  void Add(const Spare& best, int partitions) {
    unreadable += best.read < 0 ? partitions : 0;
    unwritable += best.write < 0 ? partitions : 0;
  }
  // `Health` is that of the cluster or of one side.
  template <class Health>
  void Enter(const Bucket& bucket, Health* health) const {
    if (bucket.name == kDefaultBucket) {
      health->unreadable = unreadable;
      health->unwritable = unwritable;
    } else if (unreadable + unwritable > 0) {
      health->without_quorum.push_back(bucket.name);
    }
  }
};

// `health` has a side for each sight of `table`.
void JudgeBucket(const Bucket& bucket, const RouteTable& table, ReleaseLevel level, ClusterHealth* health) {
  constexpr Spare kNoQuorum{-1, -1};
  const auto better = [](Spare a, Spare b) { return Spare{std::max(a.read, b.read), std::max(a.write, b.write)}; };
  Shortfall of_cluster;
  std::vector<Shortfall> of_sides(health->sides.size());
  for (const auto& [routes, partitions] : table.Of(bucket)) {
    Spare best_of_cluster = kNoQuorum;
    for (size_t side = 0; side < of_sides.size(); ++side) {
      Spare best = kNoQuorum;
      for (const Reach& reach : (*routes)[side]) {
        const Spare spare = SpareOf(bucket, reach, level);
        best = better(best, spare);
        health->may_fail = std::min({health->may_fail, spare.read, spare.write});
      }
      of_sides[side].Add(best, partitions);
      if (health->sides[side].serving) best_of_cluster = better(best_of_cluster, best);
    }
    of_cluster.Add(best_of_cluster, partitions);
  }
  of_cluster.Enter(bucket, health);
  for (size_t side = 0; side < of_sides.size(); ++side) of_sides[side].Enter(bucket, &health->sides[side]);
}

ClusterSide SideOf(const Sight& sight, const ClusterState& state, const std::map<MemberId, ServingMember>& members) {
  ClusterSide side{.serving = sight.Serves()};
  for (const auto& [id, member] : members) {
    if (sight.coordinators().contains(id)) side.members.push_back(state.NameOf(id));
    if (!sight.Sees(id)) side.unreached.push_back(state.NameOf(id));
  }
  return side;
}

// "a, b, c and 2 more".
std::string FirstNames(const std::vector<std::string>& names, size_t count_max) {
  const size_t named = std::min(names.size(), count_max);
  std::string text = absl::StrJoin(std::span(names).first(named), ", ");
  if (names.size() > named) absl::StrAppend(&text, " and ", names.size() - named, " more");
  return text;
}

std::string PartText(int partitions, const char* what) {
  if (partitions == kPartitionCount) return absl::StrCat("no key can be ", what);
  const int permille = (partitions * 1000 + kPartitionCount / 2) / kPartitionCount;
  return absl::StrCat(permille / 10, ".", permille % 10, " % of the keys can't be ", what);
}

// One of the two numbers of partitions is above 0.
std::string ShortfallText(int unreadable, int unwritable) {
  if (unreadable == unwritable) return PartText(unreadable, "read or written");
  if (unreadable == 0) return PartText(unwritable, "written");
  if (unwritable == 0) return PartText(unreadable, "read");
  return absl::StrCat(PartText(unreadable, "read"), ", ", PartText(unwritable, "written"));
}

// Of a cluster whose keys can all be served, but not alike through all members.
std::string DivisionText(const ClusterHealth& health) {
  constexpr size_t kMembersNamedMax = 5;
  if (std::ranges::all_of(health.sides, &ClusterSide::whole)) {
    return "Each side can read and write all keys, but misses what the others write";
  }
  std::vector<std::string> able;
  for (const ClusterSide& side : health.sides) {
    if (side.whole()) able.insert(able.end(), side.members.begin(), side.members.end());
  }
  if (able.empty()) return "No member can read and write all keys";
  return absl::StrCat("Only ", FirstNames(able, kMembersNamedMax), " can read and write all keys");
}

}  // namespace

bool ClusterHealth::whole() const {
  return has_quorum() &&
         std::ranges::all_of(sides, [](const ClusterSide& side) { return side.whole() || !side.serving; });
}

bool Reaches(bool connected, std::string_view liveness) {
  return connected && liveness != "suspect" && liveness != "dead";
}

bool TakesPuts(std::string_view disk) { return disk != "control-only" && disk != "full"; }

ClusterHealth HealthOf(const Ring& ring, const std::map<MemberId, ServingMember>& serving, int answering) {
  const ClusterState& state = ring.state();
  const std::vector<Sight> sights = SightsOf(serving);
  ClusterHealth health{.members = static_cast<int>(state.members.size()), .answering = answering};
  for (const auto& [id, member] : serving) {
    health.serving += member.waiting ? 0 : 1;
    health.data_lost = health.data_lost || member.reports_loss;
  }
  health.may_fail = health.serving;
  health.partitioned = IsPartitioned(sights);
  for (const Sight& sight : sights) health.sides.push_back(SideOf(sight, state, serving));
  const RouteTable table(ring, sights);
  if (state.FindBucket(kDefaultBucket) == nullptr) {
    JudgeBucket({.name = std::string(kDefaultBucket)}, table, state.level, &health);
  }
  for (const Bucket& bucket : state.buckets) JudgeBucket(bucket, table, state.level, &health);
  health.may_fail = std::max(health.may_fail, 0);
  if (sights.size() == 1) health.sides.clear();
  return health;
}

std::vector<std::string> BucketsWithoutMargin(const ClusterState& state) {
  const int members = static_cast<int>(state.members.size());
  const int owners = std::min(members, static_cast<int>(state.replicas));
  const Reach all{owners, owners, owners, owners, members, owners, members - owners};
  std::vector<std::string> names;
  for (const Bucket& bucket : state.buckets) {
    const Spare spare = SpareOf(bucket, all, state.level);
    if (std::min(spare.read, spare.write) <= 0) names.push_back(bucket.name);
  }
  return names;
}

std::string BucketsText(const std::vector<std::string>& buckets) {
  constexpr size_t kNamesMax = 3;
  return absl::StrCat(buckets.size() == 1 ? "bucket " : "buckets ", FirstNames(buckets, kNamesMax));
}

std::string TextOf(const ClusterHealth& health) {
  std::string text =
      absl::StrCat(health.serving, " of ", health.members, health.members == 1 ? " member" : " members",
                   health.serving == 1 ? " serves. " : " serve. ", health.data_lost ? "Data was lost. " : "");
  const bool is_divided = health.partitioned || !std::ranges::all_of(health.sides, &ClusterSide::whole);
  if (is_divided) text += health.partitioned ? "The network is partitioned. " : "Some links are broken. ";
  if (health.unreadable + health.unwritable > 0) {
    return absl::StrCat(text, "There is no quorum: ", ShortfallText(health.unreadable, health.unwritable));
  }
  if (!health.has_quorum()) {
    return absl::StrCat(text, "There is no quorum for all keys of ", BucketsText(health.without_quorum));
  }
  if (is_divided) return text + DivisionText(health);
  absl::StrAppend(&text, "All keys can be read and written; ");
  if (health.members == 1) return absl::StrCat(text, "there is no other copy");
  if (health.may_fail == 0) return absl::StrCat(text, "no other may fail");
  return absl::StrCat(text, health.may_fail, " more may fail");
}

std::vector<std::string> TextsOfSides(const ClusterHealth& health) {
  std::vector<std::string> texts;
  for (const ClusterSide& side : health.sides) {
    if (side.unreached.empty()) continue;
    std::vector<std::string> limits;
    if (side.unreadable + side.unwritable > 0) limits.push_back(ShortfallText(side.unreadable, side.unwritable));
    if (!side.without_quorum.empty()) {
      limits.push_back(absl::StrCat("there is no quorum for all keys of ", BucketsText(side.without_quorum)));
    }
    texts.push_back(absl::StrCat(absl::StrJoin(side.members, ", "), " can't reach ",
                                 absl::StrJoin(side.unreached, ", "),
                                 side.members.size() == 1 ? ". Through it, " : ". Through them, ",
                                 side.whole() ? "all keys can be read and written" : absl::StrJoin(limits, "; ")));
  }
  return texts;
}

const PreferenceList& OwnersAfterMoves(const ClusterState& state, PartitionId partition) {
  const auto move = state.moves.find(partition);
  const bool has_new_list = move != state.moves.end() && move->second.step < MoveStep::kSwitched;
  return has_new_list ? move->second.others : state.owners[partition.value()];
}

int CountShortOfCopies(const ClusterState& state) {
  const auto able =
      std::count_if(state.members.begin(), state.members.end(), [](const Member& m) { return m.MayOwn(); });
  int partitions = 0;
  for (size_t p = 0; p < state.owners.size(); ++p) {
    const PartitionId partition(static_cast<uint16_t>(p));
    const size_t copies = std::min(static_cast<size_t>(able), size_t{ReplicasAfterMoves(state, partition)});
    partitions += OwnersAfterMoves(state, partition).size() < copies ? 1 : 0;
  }
  return partitions;
}

}  // namespace henge
