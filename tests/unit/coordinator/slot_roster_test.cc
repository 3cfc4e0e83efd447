#include "coordinator/channels/slot_roster.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <random>

namespace henge {
namespace slot_roster_test {

// Divides the slots into ranges, and deals these to the members in `runs`. Each `turn` deals them differently.
SlotsOfMembers MapOf(const PortRuns& runs, size_t turn = 0) {
  constexpr size_t kRanges = 16;
  constexpr size_t kWidth = kPartitionCount / kRanges;
  const SlotSet first_range = SlotSet().set() >> (kPartitionCount - kWidth);
  SlotsOfMembers map;
  for (size_t range = 0; range < kRanges; ++range) {
    const auto master = std::next(runs.begin(), static_cast<int>((range + turn) % runs.size()));
    map[master->first] |= first_range << (range * kWidth);
  }
  return map;
}

PortRuns ThreePorts() { return {{MemberId(1), 1}, {MemberId(2), 1}, {MemberId(3), 1}}; }

TEST(SlotRosterTest, MovesAndJoinsLeaveTheListsAsTheFirstMapHadThem) {
  PortRuns runs = ThreePorts();
  const SlotsOfMembers first = MapOf(runs);
  SlotRoster roster;
  EXPECT_TRUE(roster.Listers(runs).empty());
  roster.Announce(first, runs);
  runs[MemberId(4)] = 1;
  roster.Announce(MapOf(runs, 1), runs);
  EXPECT_TRUE(roster.Listers(runs) == first);
  EXPECT_TRUE(roster.SlotsEverOf(MemberId(1)) == (first.at(MemberId(1)) | MapOf(runs, 1).at(MemberId(1))));
}

// The test models a client as the set of nodes in its slot map that have not stopped since the client got the map. A
// KEYS sent to these nodes must cover each slot exactly once.
TEST(SlotRosterTest, EachClientWithASurvivingNodeGetsEachSlotOnce) {
  std::mt19937 random(7);
  PortRuns runs = ThreePorts();
  SlotRoster roster;
  std::vector<PortRuns> clients;
  for (uint64_t step = 2; step < 400; ++step) {
    const MemberId member(static_cast<uint32_t>(1 + random() % 5));
    if (random() % 3 == 0) {
      roster.Announce(MapOf(runs, step), runs);
      SlotRoster again = roster;
      again.Announce(MapOf(runs, step), runs);
      ASSERT_TRUE(again == roster) << step;
      clients.push_back(runs);
    } else if (!runs.emplace(member, step).second && runs.size() > 1) {
      runs.erase(member);
      for (PortRuns& known : clients) known.erase(member);
      std::erase(clients, PortRuns());
    }
    const SlotsOfMembers listers = roster.Listers(runs);
    for (const PortRuns& known : clients) {
      SlotSet slots;
      uint64_t keys = 0;
      for (const auto& [asked, run] : known) {
        const SlotShare share = ShareOfLister(listers, asked);
        ASSERT_TRUE((slots & share.slots).none()) << step;
        slots |= share.slots;
        keys += share.PartOf(1001);
      }
      ASSERT_TRUE(slots.all()) << step;
      ASSERT_EQ(keys, 1001U) << step;
    }
  }
}

TEST(SlotRosterTest, AfterAJoinAndARollingRestartEachLibraryKnowsItsLister) {
  PortRuns runs = ThreePorts();
  SlotRoster roster;
  const auto announce = [&] {
    roster.Announce(MapOf(runs), runs);
    roster.NoteAudience("keeps", /*forgets=*/false, MapOf(runs));
    roster.NoteAudience("forgets", /*forgets=*/true, MapOf(runs));
  };
  announce();
  runs[MemberId(4)] = 1;
  for (const auto& [member, run] : ThreePorts()) {
    runs.erase(member);
    announce();
    runs[member] = run + 1;
  }
  EXPECT_TRUE(ShareOfLister(roster.ListersFor(roster.audiences[0], runs), MemberId(1)).slots.all());
  EXPECT_TRUE(ShareOfLister(roster.ListersFor(roster.audiences[1], runs), MemberId(4)).slots.all());
}

TEST(SlotRosterTest, ANoteIsReadWholeOrRefused) {
  SlotRoster roster;
  roster.Announce(MapOf(ThreePorts()), ThreePorts());
  const std::string bytes = RosterNote{.roster = roster}.Encode();
  const absl::StatusOr<RosterNote> note = RosterNote::Decode(bytes);
  ASSERT_TRUE(note.ok());
  EXPECT_TRUE(note->roster == roster);
  for (size_t size = 0; size < bytes.size(); ++size) EXPECT_FALSE(RosterNote::Decode(bytes.substr(0, size)).ok());
  EXPECT_FALSE(DecodeMessage<SlotSet>(EncodeMessage(1, kPartitionCount), "too many slots").ok());
}

}  // namespace slot_roster_test
}  // namespace henge
