#include "core/model/tablets/split_need.h"

#include <algorithm>
#include <utility>

#include "core/model/tablets/tablet_choice.h"

namespace henge {
namespace {

// Of the share of a shard or a member.
constexpr uint64_t kTabletLoadPercentMax = 127;
// Batches get too small if tablets with less than this part of a shard's share go on splitting.
constexpr uint32_t kEvenedTabletsOfShardMax = 4;

}  // namespace

SplitNeed::SplitNeed(const ClusterState& state, int shards) : state_(state), shards_(CountShards(state, shards)) {
  for (const PreferenceList& owners : state.owners) {
    for (const MemberId owner : owners) ++shares_[owner];
  }
}

std::optional<Tablet> SplitNeed::TooCoarse(const TabletMap& tablets) const {
  const auto awaits_plan = [](const Member& member) { return member.is_new || !member.MayOwn(); };
  if (!tablets.is_ranged() || tablets.chosen_for() == shards_) return std::nullopt;
  if (state_.copies_lost || std::ranges::any_of(state_.members, awaits_plan)) return std::nullopt;
  std::map<MemberId, uint64_t> copies;
  std::map<MemberId, uint64_t> firsts;  // on the scale of the copies
  for (const Tablet& tablet : tablets.listed()) {
    const PreferenceList& owners = state_.owners[tablet.partition.value()];
    if (owners.empty()) return std::nullopt;
    firsts[owners.front()] += tablet.slots() * owners.size();
    for (const MemberId owner : owners) copies[owner] += tablet.slots();
  }
  std::optional<Tablet> chosen;
  std::pair<uint32_t, uint64_t> highest;
  for (const Tablet& tablet : tablets.listed()) {
    const uint64_t slots_if_all_alike = uint64_t{tablet.slots()} * shards_;
    if (tablet.slots() == 1 || slots_if_all_alike * kEvenedTabletsOfShardMax <= kPartitionCount) continue;
    const PreferenceList& owners = state_.owners[tablet.partition.value()];
    uint64_t percent =
        std::max(100 * slots_if_all_alike / kPartitionCount, 100 * firsts[owners.front()] / shares_.at(owners.front()));
    for (const MemberId owner : owners) percent = std::max(percent, 100 * copies[owner] / shares_.at(owner));
    const std::pair rank(tablet.slots(), percent);
    if (percent <= kTabletLoadPercentMax || rank <= highest) continue;
    highest = rank;
    chosen = tablet;
  }
  return chosen;
}

}  // namespace henge
