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

// Scales the cost of giving a tablet to a member. That cost is proportional to this constant divided by the number of
// partitions that the member should own.
constexpr uint64_t kTabletPriceScale = uint64_t{1} << 28;

// A tablet with fewer slots than this is weighted as if it had this many. That keeps the weights of large tablets,
// which are relative to the smallest tablet, from growing too big.
constexpr uint32_t kSlotsOfLightestTablet = 16;

using PartitionSet = std::bitset<kPartitionCount>;

// Returns the tablet's size as a rounded multiple of `smallest`, the slot count of the smallest tablet. The rounding
// keeps a difference of a few slots from causing a move.
int64_t WeightOfTablet(const Tablet& tablet, uint32_t smallest) {
  const uint32_t unit = std::max(smallest, kSlotsOfLightestTablet);
  return std::max<int64_t>((tablet.slots() + unit / 2) / unit, 1);
}

uint32_t SlotsOfSmallest(const TabletMap& map) { return std::ranges::min(map.listed(), {}, &Tablet::slots).slots(); }

// Assigns owners to tablets by local search. It minimises the sum of the members' squared loads, each divided by the
// number of partitions that the member should own.
class TabletSeating {
 public:
  // One list of owners, and the partitions that have it.
  struct Offer {
    PreferenceList owners;
    std::vector<size_t> members = {};  // The indexes of `owners` in ClusterState::members.
    std::vector<PartitionId> partitions = {};
    size_t taken = 0;
  };
  // The partition of one tablet, for which the search picks a list of owners (an Offer).
  struct Seat {
    // The index of each TabletMap that has a tablet in this partition, paired with that tablet's weight.
    std::vector<std::pair<size_t, int64_t>> maps = {};
    PreferenceList before = {};
    Offer* offer = nullptr;
  };

  // The search assigns no tablet to a partition in `reserved`.
  TabletSeating(const ClusterState& state, const Assignment& owners, size_t maps, PartitionSet reserved = {});

  // Adds to the load of `owners` a tablet that the search must not move. The tablet counts for the TabletMap with index
  // 0.
  void CountFixed(const PreferenceList& owners, int64_t weight);

  // Chooses a list of owners for each tablet in `seats`, and stores the choice in Seat::offer.
  void Assign(std::vector<Seat>* seats);

 private:
  struct Load {
    int64_t copies = 0;
    int64_t firsts = 0;
  };

  void Count(const Seat& seat, int64_t change);
  int64_t CostOf(const Seat& seat, const Offer& offer) const;
  // Gives `seat` the list of owners with the lowest cost, among the lists that need at most `new_copies_max` new copies
  // of its data. Returns whether its list changed.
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
  // A bucket that keeps all its keys in one partition may be expensive to move. So that partition is reserved, and
  // never swaps owners with a tablet.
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

// Returns how much the imbalance grows if `seat` gets the owners of `offer`. A member is the first owner of only about
// 1/N of the tablets that it stores. The load as first owner is therefore multiplied by N, or by N * N when squared.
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
    // A list with fewer than N owners, as after the loss of a member, ranks last. std::min covers a list with more than
    // N owners, which exists while N is being lowered.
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

  // Removes and returns the partition of `offer` that falls on its owners' least loaded shards. On a tie it prefers a
  // partition outside `avoided`.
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
  PartitionSet avoided;  // Partitions that other buckets once used as tablets. Their old records may not be erased yet.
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
  // The larger of the two new tablets is placed first, so that no shard ends up with more slots than the shard of the
  // old tablet has now.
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
  // Keep each member's number of partitions by swapping lists of owners. A tablet's old list goes to another tablet
  // that needs it. Otherwise it goes to a partition without tablets, whose own list some tablet has taken.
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
