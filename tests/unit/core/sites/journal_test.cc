#include "sites/model/journal.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/model/ring/slot.h"
#include "sites/model/barrier_tally.h"
#include "sites/model/journal_notes.h"

namespace henge::journal_test {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr Journal::Lanes kBoth = 3;
constexpr MonotonicTime kNever = MonotonicTime::min();

Journal::Entry Change(const char* key, uint64_t hash) {
  return {.key = {PartitionId(1), BucketId(1), key}, .hash = hash, .open = kBoth};
}

TEST(JournalTest, S11AReceiptEndsTheEntryWithItsHashAndThoseBeforeButNoLaterOne) {
  Journal journal;
  for (const uint64_t hash : {11, 12, 13}) journal.Add(Change("a", hash), hash - 1, kNever);
  journal.EndEqual(12, Journal::BitOf(0));
  EXPECT_EQ(journal.OldestOpen(0), 3U);
  EXPECT_EQ(journal.CountOpen(0), 1U);
  EXPECT_EQ(journal.OldestOpen(1), 1U);
  journal.EndEqual(99, kBoth);
  EXPECT_EQ(journal.CountOpen(1), 3U);
}

TEST(JournalTest, TheInvariantsShowAnEntryThatWasChangedBehindItsCounters) {
  Journal journal;
  for (const uint64_t hash : {11, 12}) journal.Add(Change("a", hash), hash - 1, kNever);
  journal.End(1, Journal::BitOf(0));
  EXPECT_EQ(journal.CheckInvariants(), absl::OkStatus());
  const std::vector<void (*)(Journal::Entry&)> faults = {
      [](Journal::Entry& entry) { entry.busy = Journal::BitOf(0); }, [](Journal::Entry& entry) { entry.open = kBoth; },
      [](Journal::Entry& entry) { entry.hash = 99; }, [](Journal::Entry& entry) { entry.previous = 2; },
      [](Journal::Entry& entry) { entry.key.key = "longer"; }};
  for (const auto fault : faults) {
    Journal broken = journal;
    fault(*broken.Find(1));
    EXPECT_TRUE(absl::IsInternal(broken.CheckInvariants()));
  }
}

TEST(JournalTest, S8AnOldEntryStandsForLaterChangesUnlessItsRecordWasRead) {
  Journal journal;
  EXPECT_TRUE(journal.Add(Change("a", 11), 0, MonotonicTime::max()));
  EXPECT_FALSE(journal.Add(Change("a", 12), 11, MonotonicTime::max()));
  journal.EndEqual(11, kBoth);
  EXPECT_EQ(journal.CountOpen(0), 1U);
  journal.Find(1)->busy = Journal::BitOf(1);
  EXPECT_TRUE(journal.Add(Change("a", 13), 12, MonotonicTime::max()));
  journal.End(1, kBoth);
  EXPECT_EQ(journal.OldestOpen(1), 2U);
}

TEST(JournalTest, ARecordThatGrowsGetsANewRowAndItsEarlierEntriesKnowItsSize) {
  Journal journal;
  int rows = 0;
  for (uint32_t step = 1; step <= 1000; ++step) {
    Journal::Entry change = Change("a", step);
    change.bytes = 1000 * step;
    rows += journal.Add(change, step - 1, MonotonicTime::max()) ? 1 : 0;
  }
  EXPECT_LE(rows, 11);
  EXPECT_GT(journal.Find(1)->bytes, 490'000U);
}

TEST(JournalTest, S12OnlyOpenEntriesBeyondTheLimitOverflow) {
  Journal journal;
  for (uint64_t hash = 1; hash <= 4; ++hash) journal.Add(Change("a", hash), 0, kNever);
  const size_t entry_bytes = journal.bytes() / 4;
  journal.End(1, kBoth);
  journal.End(2, Journal::BitOf(0));
  std::vector<Journal::Lanes> overflowed;
  journal.Trim(entry_bytes, [&](uint64_t, const Journal::Entry& entry) { overflowed.push_back(entry.open); });
  EXPECT_THAT(overflowed, ElementsAre(Journal::BitOf(1), kBoth));
  EXPECT_EQ(journal.bytes(), entry_bytes);
  EXPECT_EQ(journal.CountOpen(1), 1U);
}

TEST(MarksTest, S12AWalkDoesNotEndAMarkThatCameAfterItsStart) {
  Marks marks;
  const PartitionId partition(4);
  marks.Add(partition, {0b011, 5, {}});
  EXPECT_THAT(marks.BeginWalk(9, [](PartitionId, const Marks::Mark&) { return true; }), ElementsAre(partition));
  marks.Add(partition, {0b001, 8, {}});
  EXPECT_EQ(marks.CountSegments(), 2U);
  marks.End(partition, 0b001);
  EXPECT_TRUE(marks.HasUpTo(5));
  marks.End(partition, 0b010);
  marks.EndWalk();
  EXPECT_FALSE(marks.HasUpTo(7));
  EXPECT_EQ(marks.All().at(partition), MarkedSegments(0b001));
}

class JournalNotesTest : public ::testing::Test {
 protected:
  const JournalLedger::Mark mark_{SiteId(9), MarkKind::kOwn, PartitionId(5), PackSegments(0b110)};
  std::vector<std::pair<std::string, std::string>> notes_ = {
      {LedgerName(0), EncodeFields(JournalLedger{2, {PartitionId(4)}, {1, 2}})},
      {LedgerName(1), EncodeFields(JournalLedger{2, {PartitionId(5)}, {2, 3}, 0, {mark_}})},
      {RowName(1, 7), EncodeFields(JournalRow{{{BucketId(2), "key", 3}, {BucketId(2), "key", 900}}})}};
};

TEST_F(JournalNotesTest, AnotherNumberOfShardsGetsAllEntriesAndMarks) {
  const std::vector<StoredJournal> shards = DivideJournal(notes_, 3);
  EXPECT_THAT(shards[PartitionOf("key").value() % 3].row.entries,
              ElementsAre(::testing::Field(&JournalRow::Entry::bytes, 900)));
  EXPECT_THAT(shards[1].ledger.owned, ElementsAre(PartitionId(4)));
  ASSERT_EQ(shards[2].ledger.marks.size(), 1U);
  EXPECT_EQ(UnpackSegments(shards[2].ledger.marks[0].segments), MarkedSegments(0b110));
  EXPECT_THAT(shards[0].ledger.causes, ElementsAre(2));
}

TEST_F(JournalNotesTest, WithAnyDamagedNoteAllIsMarkedAgain) {
  for (size_t damaged = 0; damaged < notes_.size(); ++damaged) {
    auto notes = notes_;
    notes[damaged].second.pop_back();
    EXPECT_THAT(DivideJournal(notes, 1)[0].ledger.causes, IsEmpty()) << damaged;
  }
}

TEST(FlushTallyTest, S14AllMembersButOneLessThanWMustFlush) {
  std::vector<InitialMember> members;
  for (const char* const name : {"a", "b", "c", "d"}) {
    members.push_back({name, std::string(name) + ":1", std::string(name) + ":2", "", 100});
  }
  ClusterState state = *MakeInitialState("token", 3, members);
  BarrierTally tally(state, /*by_all=*/false);
  tally.Exclude(MemberId(1));
  tally.NoteShipped(MemberId(2));
  tally.NoteShipped(MemberId(3));
  EXPECT_FALSE(tally.IsMet() || tally.IsHopeless());
  tally.NoteShipped(MemberId(4));
  EXPECT_TRUE(tally.IsMet());

  ClusterState bereft = state;
  bereft.copies_lost = true;
  ClusterState growing = state;
  growing.owners.back().resize(1);
  for (const ClusterState* const thin : {&bereft, &growing}) {
    BarrierTally of_thin(*thin, /*by_all=*/false);
    of_thin.Exclude(MemberId(1));
    EXPECT_TRUE(of_thin.IsHopeless());
  }

  state.buckets[0].share = ShareId(1);
  state.buckets[0].role = SiteRole::kHome;
  state.buckets[0].write_quorum = 1;
  BarrierTally of_single_copies(state, /*by_all=*/false);
  of_single_copies.Exclude(MemberId(1));
  EXPECT_TRUE(of_single_copies.IsHopeless());
}

}  // namespace henge::journal_test
