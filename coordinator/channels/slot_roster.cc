#include "coordinator/channels/slot_roster.h"

#include <algorithm>
#include <utility>
#include "core/base/check.h"

namespace henge {
namespace {

constexpr uint8_t kRosterNoteVersion = 1;
// Maximum number of client libraries that are tracked separately. A limit is needed because clients choose the names of
// their libraries. Clients of further libraries get the default assignment of slots, from Listers().
constexpr size_t kAudiencesMax = 32;

// Divides the unassigned slots evenly among `listers`, the nodes that answer KEYS and SCAN. It ignores which node owns
// a slot, so that nodes with different versions of the cluster state get the same result.
void DealOutUnlistedSlots(SlotsOfMembers* listers) {
  HENGE_CHECK(!listers->empty());
  SlotSet unlisted = SlotSet().set();
  std::vector<SlotSet*> hands;
  for (auto& [member, slots] : *listers) {
    unlisted &= ~slots;
    hands.push_back(&slots);
  }
  const size_t count = unlisted.count();
  for (size_t slot = 0, dealt = 0; dealt < count; ++slot) {
    if (!unlisted[slot]) continue;
    hands[dealt * hands.size() / count]->set(slot);
    ++dealt;
  }
}

}  // namespace

void FieldCodec<SlotSet>::Write(const SlotSet& slots, ByteWriter* out) {
  bool present = false;
  for (size_t slot = 0; slot < slots.size(); present = !present) {
    const size_t first = slot;
    while (slot < slots.size() && slots[slot] == present) ++slot;
    out->Varint(slot - first);
  }
}

void FieldCodec<SlotSet>::Read(ByteReader* in, SlotSet& slots) {
  bool present = false;
  for (size_t slot = 0; slot < slots.size(); present = !present) {
    const size_t end = slot + in->VarintUpTo(slots.size() - slot);
    if (!in->ok()) return;
    for (; slot < end; ++slot) slots[slot] = present;
  }
}

SlotsOfMembers SlotRoster::Listers(const PortRuns& runs) const {
  std::map<std::pair<bool, uint64_t>, SlotsOfMembers> by_seniority;
  for (const Entry& entry : entries) {
    const auto reached = runs.find(entry.member);
    if (reached == runs.end() || entry.rank == 0) continue;
    // Restarted nodes rank last, because ioredis forgets a node whose connection breaks and fetches no new map.
    const bool has_restarted = reached->second != entry.run;
    by_seniority[{has_restarted, entry.rank}].emplace(entry.member, entry.listed);
  }
  if (by_seniority.empty()) return {};
  SlotsOfMembers listers = std::move(by_seniority.begin()->second);
  DealOutUnlistedSlots(&listers);
  return listers;
}

SlotsOfMembers SlotRoster::ListersFor(const Audience& audience, const PortRuns& runs) const {
  PortRuns known = runs;
  std::erase_if(known, [&audience](const auto& one) { return std::ranges::count(audience.known, one.first) == 0; });
  if (known.empty()) return Listers(runs);
  SlotsOfMembers listers = Listers(known);
  if (!listers.empty()) return listers;
  // All reachable nodes that these clients know were missing from the last slot map: they have returned since. They
  // share the slots evenly.
  for (const auto& [member, run] : known) listers.try_emplace(member);
  DealOutUnlistedSlots(&listers);
  return listers;
}

bool SlotRoster::HasLostAllListers(const PortRuns& runs) const {
  const auto still_lists = [&runs](const Entry& entry) {
    return entry.listed.any() && runs.contains(entry.member) && runs.at(entry.member) == entry.run;
  };
  return !entries.empty() && std::ranges::none_of(entries, still_lists);
}

void SlotRoster::NoteAudience(const std::string& library, bool forgets, const SlotsOfMembers& map) {
  std::vector<MemberId> all;
  for (const auto& [member, slots] : map) all.push_back(member);
  const auto audience = std::ranges::find(audiences, library, &Audience::library);
  if (audience == audiences.end()) {
    if (audiences.size() < kAudiencesMax) audiences.push_back({library, forgets, all, all});
    return;
  }
  const auto in_map = [&map](std::vector<MemberId> members) {
    std::erase_if(members, [&map](MemberId member) { return !map.contains(member); });
    return members;
  };
  if (forgets) audience->forgets = true;
  audience->known = in_map(audience->known);
  // If no node is in all slot maps that this library's clients have received, the nodes of its first map are the best
  // choice. Such a node is missing only from the maps made while it was down. A newer node is also missing from all
  // maps made before it joined.
  if (audience->known.empty()) audience->known = in_map(audience->first);
  if (audience->known.empty() || audience->forgets) audience->known = std::move(all);
}

SlotSet SlotRoster::SlotsEverOf(MemberId member) const {
  const auto entry = std::ranges::find(entries, member, &Entry::member);
  return entry == entries.end() ? SlotSet() : entry->ever;
}

void SlotRoster::Announce(const SlotsOfMembers& map, const PortRuns& runs) {
  uint64_t last_rank = 0;
  for (Entry& entry : entries) {
    if (!map.contains(entry.member)) entry.rank = 0;
    last_rank = std::max(last_rank, entry.rank);
  }
  SlotsOfMembers listers = Listers(runs);
  if (listers.empty()) listers = map;
  for (Entry& entry : entries) entry.listed.reset();
  for (const auto& [member, slots] : map) {
    auto entry = std::ranges::find(entries, member, &Entry::member);
    if (entry == entries.end()) entry = entries.insert(entry, Entry{member});
    const bool lists = listers.contains(member);
    if (entry->rank == 0 || (entry->run != runs.at(member) && !lists)) entry->rank = last_rank + 1;
    if (lists) entry->listed = listers.at(member);
    entry->run = runs.at(member);
    entry->ever |= slots | entry->listed;
  }
}

std::string RosterNote::Encode() const { return EncodeMessage(kRosterNoteVersion, *this); }

absl::StatusOr<RosterNote> RosterNote::Decode(std::string_view bytes) {
  return DecodeMessage<RosterNote>(bytes, kRosterNoteVersion, "a note about the slot roster");
}

SlotShare ShareOfLister(const SlotsOfMembers& listers, MemberId member) {
  SlotShare share;
  for (const auto& [lister, slots] : listers) {
    if (lister < member) share.slots_before += slots.count();
    if (lister == member) share.slots = slots;
  }
  return share;
}

}  // namespace henge
