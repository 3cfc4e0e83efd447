#include "node/frontend/resp/slot_map.h"

#include <algorithm>
#include <chrono>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/model/ring/databases.h"

namespace henge {
namespace {

// How long a cached slot map stays fresh. After a node dies, the keyspace notifications of the slots that it reported
// may be lost for this long.
constexpr Duration kSlotMapLife = std::chrono::milliseconds(250);
// The maximum number of times that one refresh of the slot map rewrites the SlotRoster. Without a limit, nodes that
// reach different members could undo each other's changes forever.
constexpr int kRosterWritesMax = 3;
constexpr char kSlotRosterNote[] = "slot-roster";

// Returns the first owner of `partition` that is a key of the map `members`. If no owner is, returns the first key of
// `members`, which must not be empty.
template <class Members>
MemberId FirstOwnerAmong(const Members& members, const Ring& ring, PartitionId partition) {
  HENGE_CHECK(!members.empty());
  for (const MemberId owner : ring.Owners(partition)) {
    if (members.contains(owner)) return owner;
  }
  return members.begin()->first;
}

std::set<MemberId> MastersOf(const SlotMap& map) {
  std::set<MemberId> members;
  for (const auto& [member, ranges] : map.masters) members.insert(member);
  return members;
}

// Returns the slots of each master. Masters without slots are left out, as in CLUSTER SLOTS.
SlotsOfMembers SlotsOfMasters(const SlotMap& map) {
  SlotsOfMembers slots;
  for (const auto& [member, ranges] : map.masters) {
    for (const auto& [first, last] : ranges) {
      SlotSet& own = slots[member];
      for (int slot = first; slot <= last; ++slot) own.set(slot);
    }
  }
  return slots;
}

bool IsMapOfMinority(const SlotMap& map) { return 2 * map.addresses.size() < map.ring->state().members.size(); }

// Returns true if this node is in a minority that reaches none of the roster's listers, the nodes that answer KEYS and
// SCAN for cluster clients. The listers may still serve clients on the other side of the network partition, so the
// roster must keep them.
bool IsCutOffFromListers(const SlotMap& map, const SlotRoster& roster) {
  const auto is_lister_in_reach = [&map](const SlotRoster::Entry& entry) {
    return entry.listed.any() && map.masters.contains(entry.member);
  };
  return IsMapOfMinority(map) && !roster.entries.empty() && std::ranges::none_of(roster.entries, is_lister_in_reach);
}

// Ensures that `map` gives a slot to at least one lister, a node that answers KEYS and SCAN for cluster clients.
// Clients contact only nodes with slots, and with few tablets every lister may be without a slot. The first lister then
// gets one of the highest slots.
void KeepListersInMap(const SlotRoster& roster, const PortRuns& runs, SlotMap* map) {
  int slot = kPartitionCount;
  const auto keep = [map, &slot](const SlotsOfMembers& listers) {
    const auto has_slots = [map](const auto& lister) { return !map->masters.at(lister.first).empty(); };
    if (listers.empty() || std::ranges::any_of(listers, has_slots)) return;
    --slot;
    for (auto& [member, ranges] : map->masters) {
      if (ranges.empty() || ranges.back().second != slot) continue;
      --ranges.back().second;
      if (ranges.back().first == slot) ranges.pop_back();
    }
    map->masters.at(listers.begin()->first).emplace_back(slot, slot);
  };
  keep(roster.Listers(runs));
  for (const SlotRoster::Audience& audience : roster.audiences) keep(roster.ListersFor(audience, runs));
}

void TakeSharesOfRoster(const SlotRoster& roster, const PortRuns& runs, MemberId self, SlotMap* map) {
  if (const SlotsOfMembers listers = roster.Listers(runs); !listers.empty()) {
    map->own = ShareOfLister(listers, self);
  }
  map->ever = map->own.slots | roster.SlotsEverOf(self);
  for (const SlotRoster::Audience& audience : roster.audiences) {
    const SlotsOfMembers listers = roster.ListersFor(audience, runs);
    if (listers.empty()) continue;
    const SlotShare share = ShareOfLister(listers, self);
    map->ever |= share.slots;
    map->own_by_library.emplace(audience.library, share);
  }
}

}  // namespace

const SlotShare& SlotMap::ShareFor(const std::string& library) const {
  const auto found = own_by_library.find(library);
  return found == own_by_library.end() ? own : found->second;
}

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
  map.ever = map.own.slots;
  return map;
}

// The member id comes first, because tools show only a prefix of the node id.
std::string ClusterNodeId(const ClusterState& state, MemberId member) {
  return absl::StrCat(absl::Hex(member.value(), absl::kZeroPad8), std::string(16, '0'),
                      absl::Hex(state.origin().value(), absl::kZeroPad16));
}

SlotDirectory::SlotDirectory(Node& node, Clock& clock, RespEndpoint own, std::string_view run_id, MetaStore* notes)
    : node_(node),
      clock_(clock),
      own_(std::move(own)),
      notes_(notes),
      keeper_({.self = node.self(),
               .run = Hash64(run_id),
               .has_clients = [this] { return connections_ > 0; },
               .on_change = [this] { NoteNewRoster(); }},
              node.channels(), node.executor(0)) {
  if (notes_ == nullptr) return;
  // A read error is ignored, because the other members have copies of the roster.
  const std::optional<std::string> saved = notes_->ReadMeta(kSlotRosterNote).value_or(std::nullopt);
  if (saved.has_value()) keeper_.Restore(*saved);
}

void SlotDirectory::Find(absl::AnyInvocable<void(SlotMapPtr)> done, std::optional<MapReader> reader) {
  node_.executor(0).Post([this, reader = std::move(reader), done = std::move(done)]() mutable {
    if (reader.has_value()) search_.readers.push_back(*std::move(reader));
    search_.waiting.push_back(std::move(done));
    if (search_.waiting.size() > 1) return;
    node_.channels().FindAddresses([this](RespAddresses addresses) {
      search_.addresses = std::move(addresses);
      search_.addresses.emplace(node_.self(), own_);
      node_.executor(0).Post([this] { ReadRoster(); });
    });
  });
}

// Reads the SlotRoster, the record of which node lists which slots' keys. It asks only the members that have just sent
// their addresses, so that a frozen member delays the client only once.
void SlotDirectory::ReadRoster() {
  const SlotMapPtr& map = MapOfRing();
  if (!map->has_cluster_ports || map->ring->state().level < kLevelOfTablets) return Finish(map);
  keeper_.Read(MastersOf(*map), [this](const RosterKeeper::Census& census) { ApplyRoster(census); });
}

void SlotDirectory::ApplyRoster(const RosterKeeper::Census& census) {
  std::erase_if(search_.addresses,
                [&](const auto& one) { return !one.second.cluster.empty() && !census.runs.contains(one.first); });
  if (census.runs.empty()) return Finish(MapOfRing());
  SlotMap map = *MapOfRing();
  SlotRoster roster = keeper_.roster();
  // The first node of a restarting cluster is alone, but that must not count as a network partition.
  if (!IsMapOfMinority(map)) has_met_majority_ = true;
  const bool announces = !search_.readers.empty() && !(has_met_majority_ && IsCutOffFromListers(map, roster));
  if (announces && roster.HasLostAllListers(census.runs)) roster.lasting = true;
  const bool is_unused = !census.others_have_clients && std::ranges::all_of(search_.readers, &MapReader::is_alone);
  if (announces && is_unused && !roster.lasting) roster = {};
  KeepListersInMap(roster, census.runs, &map);
  if (announces) {
    std::erase_if(roster.entries, [&](const SlotRoster::Entry& entry) {
      return entry.rank == 0 && map.ring->state().FindMember(entry.member) == nullptr;
    });
    const SlotsOfMembers slots = SlotsOfMasters(map);
    roster.Announce(slots, census.runs);
    for (const MapReader& reader : search_.readers) {
      roster.NoteAudience(reader.library, reader.forgets, slots);
      if (reader.is_library) roster.lasting = true;
    }
  }
  if (roster != keeper_.roster() && search_.writes < kRosterWritesMax) {
    ++search_.writes;
    return keeper_.Write(std::move(roster), MastersOf(map),
                         [this](const RosterKeeper::Census& later) { ApplyRoster(later); });
  }
  TakeSharesOfRoster(keeper_.roster(), census.runs, node_.self(), &map);
  Finish(std::make_shared<const SlotMap>(std::move(map)));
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

const SlotMapPtr& SlotDirectory::MapOfRing() {
  RingPtr ring = node_.ring();
  if (of_ring_ == nullptr || of_ring_->ring != ring || of_ring_->addresses != search_.addresses) {
    of_ring_ = std::make_shared<const SlotMap>(MakeSlotMap(std::move(ring), node_.self(), search_.addresses));
  }
  return of_ring_;
}

void SlotDirectory::Finish(const SlotMapPtr& map) {
  {
    const std::lock_guard lock(mutex_);
    last_ = map;
    found_at_ = clock_.Now();
  }
  Search ended = std::exchange(search_, {});
  for (auto& done : ended.waiting) done(map);
}

void SlotDirectory::NoteNewRoster() {
  // The commit is not awaited, because the saved roster matters only if all members restart together.
  if (notes_ != nullptr)
    notes_->CommitMeta(kSlotRosterNote, keeper_.Save(), node_.executor(0), [](const absl::Status&) {});
  const std::lock_guard lock(mutex_);
  found_at_ = clock_.Now() - kSlotMapLife;
}

}  // namespace henge
