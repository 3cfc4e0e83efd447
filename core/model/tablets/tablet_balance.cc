#include "core/model/tablets/tablet_balance.h"

#include <algorithm>
#include <bitset>
#include <map>
#include <span>
#include <tuple>

#include "core/base/check.h"
#include "core/model/ring/shares.h"

namespace henge {
namespace {

// A member's price per tablet is this constant divided by the member's share of the partitions.
constexpr uint64_t kTabletPriceScale = uint64_t{1} << 28;

// Smaller tablets weigh as much as a tablet with this many slots, which bounds the costs.
constexpr uint32_t kSlotsOfLightestTablet = 16;

using PartitionSet = std::bitset<kPartitionCount>;

// Weights are rounded multiples of the smallest tablet, so that one slot more is no reason to move.
int64_t WeightOfTablet(const Tablet& tablet, uint32_t smallest) {
  const uint32_t unit = std::max(smallest, kSlotsOfLightestTablet);
  return std::max<int64_t>((tablet.slots() + unit / 2) / unit, 1);
}

uint32_t SlotsOfSmallest(const TabletMap& map) { return std::ranges::min(map.listed(), {}, &Tablet::slots).slots(); }

// Assigns owners to tablets by local search. It minimises the sum of the members' squared loads, each divided by the
// member's share.
class TabletSeating {
 public:
  // One list of owners, and the partitions that have it.
  struct Offer {
    PreferenceList owners;
    std::vector<size_t> members = {};  // The indexes of `owners` in ClusterState::members.
    std::vector<PartitionId> partitions = {};
    size_t taken = 0;
  };
  // A tablet's partition, for which the search picks an Offer.
  struct Seat {
    // The index of each map that uses the partition, with the tablet's weight in that map.
    std::vector<std::pair<size_t, int64_t>> maps = {};
    PreferenceList before = {};
    Offer* offer = nullptr;
  };

  // The partitions in `reserved` are never offered.
  TabletSeating(const ClusterState& state, const Assignment& owners, size_t maps, PartitionSet reserved = {});

  // Adds the load of a tablet of the first map that stays with its owners.
  void CountFixed(const PreferenceList& owners, int64_t weight);

  // Gives each seat an offer.
  void Assign(std::vector<Seat>* seats);

 private:
  struct Load {
    int64_t copies = 0;
    int64_t firsts = 0;
  };

  void Count(const Seat& seat, int64_t change);
  int64_t CostOf(const Seat& seat, const Offer& offer) const;
  // Moves `seat` to the cheapest offer that needs at most `new_copies_max` new copies. Returns whether the seat moved.
  bool Improve(Seat* seat, size_t new_copies_max);

  const size_t replicas_;
  std::vector<int64_t> prices_;           // by member
  std::vector<std::vector<Load>> loads_;  // by map and member
  std::map<PreferenceList, Offer> offers_;
};

size_t CountNewCopies(const PreferenceList& before, const PreferenceList& after) {
  return std::ranges::count_if(after, [&before](MemberId member) { return std::ranges::count(before, member) == 0; });
}

PartitionSet PartitionsWithTablets(const ClusterState& state) {
  PartitionSet used;
  for (const TabletMap& map : DistinctTabletMaps(state)) {
    for (const Tablet& tablet : map.listed()) used.set(tablet.partition.value());
  }
  return used;
}

TabletSeating::TabletSeating(const ClusterState& state, const Assignment& owners, size_t maps, PartitionSet reserved)
    : replicas_(state.WantedReplicas()),
      prices_(state.members.size(), kTabletPriceScale),
      loads_(maps, std::vector<Load>(state.members.size())) {
  const auto place_of = [&state](MemberId id) {
    return static_cast<size_t>(state.FindMember(id) - state.members.data());
  };
  std::vector<Member> able;
  std::ranges::copy_if(state.members, std::back_inserter(able), &Member::MayOwn);
  const Shares shares = able.empty() ? Shares() : ComputeShares(able, state.WantedReplicas());
  for (size_t i = 0; i < able.size(); ++i) {
    const uint64_t share = std::max<uint64_t>(shares.exact[i].numerator / shares.exact[i].denominator, 1);
    prices_[place_of(able[i].id)] = static_cast<int64_t>(kTabletPriceScale / share);
  }
  // A together bucket may be large, so its partition never trades its owners.
  const PartitionSet with_tablets = PartitionsWithTablets(state);
  for (const Bucket& bucket : state.buckets) {
    const uint16_t first = bucket.tablets[0].partition.value();
    if (bucket.tablets.is_together() && !with_tablets[first]) reserved.set(first);
  }
  for (uint16_t p = 0; p < kPartitionCount; ++p) {
    Offer& offer = offers_[owners[p]];
    if (!reserved[p]) offer.partitions.emplace_back(p);
  }
  for (auto& [list, offer] : offers_) {
    offer.owners = list;
    std::ranges::transform(list, std::back_inserter(offer.members), place_of);
  }
}

void TabletSeating::Count(const Seat& seat, int64_t change) {
  if (seat.offer == nullptr) return;
  const std::vector<size_t>& members = seat.offer->members;
  seat.offer->taken += change;
  for (const auto& [map, weight] : seat.maps) {
    for (const size_t member : members) loads_[map][member].copies += change * weight;
    if (!members.empty()) loads_[map][members.front()].firsts += change * weight;
  }
}

void TabletSeating::CountFixed(const PreferenceList& owners, int64_t weight) {
  Offer apart{.owners = owners, .members = offers_.at(owners).members};
  Count({.maps = {{0, weight}}, .offer = &apart}, 1);
}

// A member is the first owner of only a few of its tablets, so an imbalance among first owners weighs more.
int64_t TabletSeating::CostOf(const Seat& seat, const Offer& offer) const {
  const auto weight_of_first = static_cast<int64_t>(replicas_ * replicas_);
  int64_t cost = 0;
  for (const auto& [map, weight] : seat.maps) {
    for (const size_t member : offer.members) {
      const Load& load = loads_[map][member];
      cost += prices_[member] * weight * (2 * load.copies + weight);
      if (member == offer.members.front())
        cost += prices_[member] * weight_of_first * weight * (2 * load.firsts + weight);
    }
  }
  return cost;
}

bool TabletSeating::Improve(Seat* seat, size_t new_copies_max) {
  Count(*seat, -1);
  const Offer* const former = seat->offer;
  std::tuple<size_t, int64_t, size_t, bool> best = {SIZE_MAX, 0, 0, false};
  for (auto& [list, offer] : offers_) {
    const size_t new_copies = CountNewCopies(seat->before, list);
    if (offer.taken == offer.partitions.size() || (new_copies > new_copies_max && &offer != former)) continue;
    // A list is shorter than N after the loss of a member. While N changes, it may also be longer than the wanted N.
    const std::tuple rank(replicas_ - std::min(replicas_, list.size()), CostOf(*seat, offer), new_copies,
                          &offer != former);
    if (rank >= best) continue;
    best = rank;
    seat->offer = &offer;
  }
  Count(*seat, 1);
  return seat->offer != former;
}

// Each step lowers either the cost or the number of copies to move, so the search terminates.
void TabletSeating::Assign(std::vector<Seat>* seats) {
  for (Seat& seat : *seats) {
    const auto same = offers_.find(seat.before);
    if (same != offers_.end() && same->second.taken < same->second.partitions.size()) seat.offer = &same->second;
    Count(seat, 1);
  }
  size_t longest = replicas_;
  for (const auto& [list, offer] : offers_) longest = std::max(longest, list.size());
  for (size_t new_copies = 0; new_copies <= longest; ++new_copies) {
    for (bool has_changed = true; std::exchange(has_changed, false);) {
      for (Seat& seat : *seats) has_changed = Improve(&seat, new_copies) || has_changed;
    }
  }
}

// Spreads the tablets of one bucket over the shards of their owners.
class ShardSeating {
 public:
  explicit ShardSeating(ShardCounts shards) : shards_(std::move(shards)) {}

  void Count(const PreferenceList& owners, PartitionId partition, int64_t weight) {
    for (const MemberId owner : owners) {
      std::vector<Load>& loads = LoadsOf(owner);
      Load& load = loads[partition.value() % loads.size()];
      load.copies += weight;
      if (owner == owners.front()) load.firsts += weight;
    }
  }

  // Takes the offer's partition whose shards have the least load. On a tie it prefers a partition outside `avoided`.
  PartitionId Take(TabletSeating::Offer* offer, int64_t weight, const PartitionSet& avoided) {
    HENGE_CHECK(offer != nullptr);
    std::vector<std::span<const Load>> owners;
    owners.reserve(offer->owners.size());
    for (const MemberId owner : offer->owners) owners.emplace_back(LoadsOf(owner));
    PartitionId best;
    std::tuple<int64_t, int64_t, bool> lowest = {INT64_MAX, 0, false};
    for (const PartitionId partition : offer->partitions) {
      const size_t number = partition.value();
      const int64_t firsts = owners.empty() ? 0 : owners.front()[number % owners.front().size()].firsts;
      int64_t copies = 0;
      for (const std::span<const Load> loads : owners) copies += loads[number % loads.size()].copies;
      if (const std::tuple rank(firsts, copies, avoided[number]); rank < lowest) {
        lowest = rank;
        best = partition;
      }
    }
    std::erase(offer->partitions, best);
    Count(offer->owners, best, weight);
    return best;
  }

 private:
  struct Load {
    int64_t copies = 0;
    int64_t firsts = 0;
  };

  std::vector<Load>& LoadsOf(MemberId member) {
    return loads_.try_emplace(member, static_cast<size_t>(shards_.Of(member))).first->second;
  }

  const ShardCounts shards_;
  std::map<MemberId, std::vector<Load>> loads_;  // by member and shard
};

// Returns the owners of all partitions as they will be once the current moves have ended.
Assignment FinalOwners(const ClusterState& state) {
  Assignment owners = state.owners;
  for (const auto& [partition, move] : state.moves) {
    if (move.step < MoveStep::kSwitched) owners[partition.value()] = move.others;
  }
  return owners;
}

}  // namespace

std::vector<TabletMap> DistinctTabletMaps(const ClusterState& state) {
  std::vector<TabletMap> maps;
  const auto add = [&maps](const Bucket& bucket) {
    const TabletMap map = bucket.tablets.AfterSplit().Renewed();
    if (map.is_ranged() && std::ranges::count(maps, map) == 0) maps.push_back(map);
  };
  std::ranges::for_each(state.buckets, add);
  for (const BucketSwap& swap : state.swaps) {
    if (swap.copy.has_value()) add(*swap.copy);
  }
  return maps;
}

std::vector<PartitionId> PlaceTablets(const ClusterState& state, size_t count, int shards) {
  TabletSeating seating(state, FinalOwners(state), /*maps=*/1);
  std::vector<TabletSeating::Seat> seats(count, {.maps = {{0, 1}}});
  seating.Assign(&seats);
  const PartitionSet of_others = PartitionsWithTablets(state);
  ShardSeating by_shard(shards);
  std::vector<PartitionId> chosen;
  chosen.reserve(count);
  for (const TabletSeating::Seat& seat : seats) chosen.push_back(by_shard.Take(seat.offer, /*weight=*/1, of_others));
  std::ranges::sort(chosen);
  return chosen;
}

std::optional<TabletSplit> PlaceHalves(const ClusterState& state, const TabletMap& map, TabletSplit split,
                                       const ShardCounts& shards, SplitGoal goal) {
  const Tablet& source = split.source;
  PartitionSet reserved = PartitionsWithTablets(state).set(0);
  PartitionSet avoided;  // Former tablets of other buckets may hold records that await erasure.
  for (const Bucket& bucket : state.buckets) {
    PartitionSet& former = bucket.tablets.HasTabletsOf(map) ? reserved : avoided;
    for (const Tablet& tablet : bucket.tablets.former()) former.set(tablet.partition.value());
  }
  const Assignment owners = FinalOwners(state);
  const PreferenceList& before = owners[source.partition.value()];
  for (size_t p = 0; goal == SplitGoal::kSmallerTablets && !before.empty() && p < owners.size(); ++p) {
    if (owners[p].empty() || owners[p].front() != before.front()) reserved.set(p);
  }
  TabletSeating seating(state, owners, /*maps=*/1, reserved);
  ShardSeating by_shard(shards);
  const auto [low, high] = split.Halves();
  const uint32_t smallest = std::min({SlotsOfSmallest(map), low.slots(), high.slots()});
  for (const Tablet& tablet : map.listed()) {
    if (tablet == source) continue;
    seating.CountFixed(owners[tablet.partition.value()], WeightOfTablet(tablet, smallest));
    by_shard.Count(owners[tablet.partition.value()], tablet.partition, WeightOfTablet(tablet, smallest));
  }
  // The larger target chooses first, so that no shard ends up with more slots than the source's shard has.
  std::array targets = {std::pair(WeightOfTablet(low, smallest), &split.low),
                        std::pair(WeightOfTablet(high, smallest), &split.high)};
  if (targets[0].first < targets[1].first) std::swap(targets[0], targets[1]);
  std::vector<TabletSeating::Seat> seats = {{.maps = {{0, targets[0].first}}}, {.maps = {{0, targets[1].first}}}};
  seating.Assign(&seats);
  if (seats[0].offer == nullptr || seats[1].offer == nullptr) return std::nullopt;
  for (size_t i = 0; i < targets.size(); ++i)
    *targets[i].second = by_shard.Take(seats[i].offer, targets[i].first, avoided);
  return split;
}

void BalanceTablets(const ClusterState& state, Assignment* planned) {
  const std::vector<TabletMap> maps = DistinctTabletMaps(state);
  if (maps.empty()) return;
  std::map<PartitionId, size_t> seat_of;
  std::vector<TabletSeating::Seat> seats;
  for (size_t map = 0; map < maps.size(); ++map) {
    const uint32_t smallest = SlotsOfSmallest(maps[map]);
    for (const Tablet& tablet : maps[map].listed()) {
      const auto [place, is_new] = seat_of.try_emplace(tablet.partition, seats.size());
      if (is_new) seats.push_back({.before = state.owners[tablet.partition.value()]});
      seats[place->second].maps.emplace_back(map, WeightOfTablet(tablet, smallest));
    }
  }
  TabletSeating seating(state, *planned, maps.size());
  seating.Assign(&seats);
  // A list that one tablet gives up goes to another tablet, or else to a partition whose list a tablet has taken.
  std::vector<PreferenceList> given_up;
  given_up.reserve(seats.size());
  for (const auto& [partition, seat] : seat_of)
    given_up.push_back(std::exchange((*planned)[partition.value()], seats[seat].offer->owners));
  std::vector<PartitionId> traded;
  for (const TabletSeating::Seat& seat : seats) {
    if (const auto same = std::ranges::find(given_up, seat.offer->owners); same != given_up.end()) {
      given_up.erase(same);
      continue;
    }
    std::vector<PartitionId>& others = seat.offer->partitions;
    HENGE_CHECK(!others.empty());
    while (seat_of.contains(others.back())) others.pop_back();
    traded.push_back(others.back());
    others.pop_back();
  }
  for (size_t i = 0; i < traded.size(); ++i) (*planned)[traded[i].value()] = given_up[i];
}

}  // namespace henge
