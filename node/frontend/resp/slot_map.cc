#include "node/frontend/resp/slot_map.h"

#include <algorithm>
#include <chrono>

#include "core/model/ring/databases.h"

namespace henge {
namespace {

// For so long after a node has died or come back, its slots may be covered by no node, or by two.
constexpr Duration kSlotMapLife = std::chrono::milliseconds(250);

// `members` is a map that is not empty.
template <class Members>
MemberId FirstOwnerAmong(const Members& members, const Ring& ring, PartitionId partition) {
  for (const MemberId owner : ring.Owners(partition)) {
    if (members.contains(owner)) return owner;
  }
  return members.begin()->first;
}

}  // namespace

SlotMap MakeSlotMap(RingPtr ring, MemberId self, RespAddresses addresses) {
  SlotMap map{std::move(ring), std::move(addresses)};
  map.has_cluster_ports =
      std::ranges::any_of(map.addresses, [](const auto& one) { return !one.second.cluster.empty(); });
  for (const auto& [member, endpoint] : map.addresses) {
    if (!map.has_cluster_ports || !endpoint.cluster.empty()) map.masters.try_emplace(member);
  }
  const Bucket* const first = FindDatabase(map.ring->state(), 0);
  const TabletMap tablets = first != nullptr && first->tablets.is_ranged() ? first->tablets : TabletMap();
  for (size_t i = 0; i < tablets.size(); ++i) {
    const Tablet tablet = tablets[i];
    const MemberId master = FirstOwnerAmong(map.masters, *map.ring, tablet.partition);
    SlotMap::Ranges& ranges = map.masters.at(master);
    const bool goes_on = tablets.is_per_slot() && !ranges.empty() && ranges.back().second == tablet.first_slot - 1;
    if (!goes_on) ranges.emplace_back(tablet.first_slot, tablet.last_slot);
    ranges.back().second = tablet.last_slot;
    for (int slot = tablet.first_slot; slot <= tablet.last_slot; ++slot) map.own.slots[slot] = master == self;
    if (master < self) map.own.slots_before += tablet.slots();
  }
  return map;
}

// Tools shorten it, so the member comes first.
std::string ClusterNodeId(const ClusterState& state, MemberId member) {
  return absl::StrCat(absl::Hex(member.value(), absl::kZeroPad8), std::string(16, '0'),
                      absl::Hex(state.origin().value(), absl::kZeroPad16));
}

void SlotDirectory::Find(absl::AnyInvocable<void(SlotMapPtr)> done) {
  node_.executor(0).Post([this, done = std::move(done)]() mutable {
    node_.channels().FindAddresses(
        [this, done = std::move(done)](RespAddresses addresses) mutable { done(Update(std::move(addresses))); });
  });
}

SlotMapPtr SlotDirectory::Recent() const {
  const std::lock_guard lock(mutex_);
  return clock_.Now() < found_at_ + kSlotMapLife ? last_ : nullptr;
}

SlotMapPtr SlotDirectory::Last() {
  if (Recent() == nullptr) Find([](const SlotMapPtr&) {});
  const std::lock_guard lock(mutex_);
  return last_;
}

SlotMapPtr SlotDirectory::Update(RespAddresses addresses) {
  addresses.emplace(node_.self(), own_);
  SlotMapPtr map = last_;
  if (RingPtr ring = node_.ring(); map == nullptr || map->ring != ring || map->addresses != addresses) {
    map = std::make_shared<const SlotMap>(MakeSlotMap(std::move(ring), node_.self(), std::move(addresses)));
  }
  const std::lock_guard lock(mutex_);
  last_ = map;
  found_at_ = clock_.Now();
  return map;
}

}  // namespace henge
