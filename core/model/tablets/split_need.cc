#include "core/model/tablets/split_need.h"

#include <algorithm>
#include <utility>

#include "core/model/ring/cluster_health.h"
#include "core/model/tablets/tablet_choice.h"

namespace henge {
namespace {

// A shard or a member is overloaded above this percentage of its fair share of the slots.
constexpr uint64_t kTabletLoadPercentMax = 127;
// A tablet is not split further once it has at most 1/4 of an average shard's slots. Smaller tablets would each
// replicate too few writes per batch.
constexpr uint32_t kEvenedTabletsOfShardMax = 4;
// Replaces the limit above for the tablets of an overloaded shard, which split down to 1/16 of an average shard's
// slots. Rebalancing can relieve a member, but only a split moves slots between the shards of one member.
constexpr uint32_t kEvenedTabletsOfBusyShardMax = 16;

}  // namespace

bool IsChosenFor(const TabletMap& tablets, const ClusterState& state, const ShardCounts& shards) {
  return std::ranges::any_of(state.members, [&](const Member& member) {
    return member.MayOwn() && tablets.chosen_for() == CountShards(state, shards.Of(member.id));
  });
}

SplitNeed::SplitNeed(const ClusterState& state, ShardCounts shards) : state_(state), shards_(std::move(shards)) {
  for (const Member& member : state.members) shards_in_all_ += member.MayOwn() ? shards_.Of(member.id) : 0;
  for (const PreferenceList& owners : state.owners) {
    for (const MemberId owner : owners) ++shares_[owner];
  }
}

bool SplitNeed::AwaitsPlan() const {
  // A cluster that has shrunk below N members has lost copies that no plan can make.
  if (state_.copies_lost && CountShortOfCopies(state_) > 0) return true;
  return std::ranges::any_of(state_.members, [this](const Member& member) {
    const bool goes = member.status == MemberStatus::kLeaving || member.status == MemberStatus::kRemoved;
    return goes ? shares_.contains(member.id) : member.is_new || !member.MayOwn();
  });
}

std::optional<Tablet> SplitNeed::TooCoarse(const TabletMap& tablets) const {
  if (!tablets.is_ranged() || IsChosenFor(tablets, state_, shards_)) return std::nullopt;
  if (AwaitsPlan()) return std::nullopt;
  const auto shard_of = [this](MemberId member, const Tablet& tablet) {
    return std::pair(member, tablet.partition.value() % shards_.Of(member));
  };
  // These three maps count the slots that a member owns, that it owns as first owner, and that one of its shards owns
  // as first owner. The counts are scaled so that an even load equals the member's entry in `shares_`.
  std::map<MemberId, uint64_t> copies;
  std::map<MemberId, uint64_t> firsts;
  std::map<std::pair<MemberId, int>, uint64_t> firsts_of_shards;
  for (const Tablet& tablet : tablets.listed()) {
    const PreferenceList& owners = state_.owners[tablet.partition.value()];
    if (owners.empty()) return std::nullopt;
    firsts[owners.front()] += tablet.slots() * owners.size();
    firsts_of_shards[shard_of(owners.front(), tablet)] += tablet.slots() * owners.size() * shards_.Of(owners.front());
    for (const MemberId owner : owners) copies[owner] += tablet.slots();
  }
  std::optional<Tablet> chosen;
  std::pair<uint32_t, uint64_t> highest;
  for (const Tablet& tablet : tablets.listed()) {
    const PreferenceList& owners = state_.owners[tablet.partition.value()];
    const uint64_t share = shares_.at(owners.front());
    const uint64_t member_percent = 100 * firsts[owners.front()] / share;
    const uint64_t shard_percent = 100 * firsts_of_shards[shard_of(owners.front(), tablet)] / share;
    const bool is_busy_shard = shard_percent > std::max(kTabletLoadPercentMax, member_percent);
    const uint64_t parts_max = is_busy_shard ? kEvenedTabletsOfBusyShardMax : kEvenedTabletsOfShardMax;
    if (tablet.slots() == 1 || tablet.slots() * shards_in_all_ * parts_max <= kPartitionCount) continue;
    uint64_t percent = std::max(shard_percent, member_percent);
    for (const MemberId owner : owners) percent = std::max(percent, 100 * copies[owner] / shares_.at(owner));
    const std::pair rank(tablet.slots(), percent);
    if (percent <= kTabletLoadPercentMax || rank <= highest) continue;
    highest = rank;
    chosen = tablet;
  }
  return chosen;
}

}  // namespace henge
