#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "core/model/ring/bucket_changes.h"
#include "core/model/tablets/split_changes.h"
#include "sequencer/model/swaps/changed_records.h"
#include "sequencer/model/swaps/copy_tracker.h"
#include "sequencer/model/swaps/swap_changes.h"

namespace henge {
namespace swaps_test {

using ::testing::ElementsAre;

RecordKey Key(std::string name) { return {PartitionId(1), BucketId(2), std::move(name)}; }

TEST(ChangedRecordsTest, T48AChangeIsNamedUntilItIsTakenAndAgainIfItRepeats) {
  ChangedRecords changes(7);
  for (const char* name : {"a", "b", "a"}) changes.Note(Key(name));
  EXPECT_THAT(changes.Name(7, 0)->changed, ElementsAre(Key("a"), Key("b")));
  changes.Note(Key("a"));
  EXPECT_THAT(changes.Name(7, 0)->changed, ElementsAre(Key("a"), Key("b"), Key("a")));
  EXPECT_THAT(changes.Name(7, 2)->changed, ElementsAre(Key("a")));
  EXPECT_TRUE(absl::IsAborted(changes.Name(7, 0).status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(changes.Name(8, 2).status()));
  EXPECT_TRUE(changes.Name(7, 3)->changed.empty());
}

TEST(ChangedRecordsTest, TooManyChangesEndTheAttempt) {
  ChangedRecords changes(7);
  for (size_t i = 0; i <= kChangedRecordBytesMax / 8000; ++i)
    changes.Note(Key(std::to_string(i) + std::string(4000, 'k')));
  EXPECT_TRUE(absl::IsFailedPrecondition(changes.Name(7, 0).status()));
}

TEST(SwapChangesTest, T47ASwapNeedsItsOwnPauseAndKeepsTheSettings) {
  ClusterState state = *MakeInitialState("token", 1, {{"n1", "h1:7400", "h1:7401"}});
  state.level = kLevelOfSwaps;
  state = *CreateTypedBucket(state, "db", BucketPlacement::kTogether, {.mode = BucketMode::kStrict});
  const BucketId source = state.FindBucket("db")->id;
  state = *BeginConversion(state, "db");
  const BucketId copy = state.swaps.at(0).copy->id;
  EXPECT_FALSE(PauseBucket(state, source, BucketId(), 1).ok());
  state = *PauseBucket(*ResumeBucket(*PauseBucket(state, source, copy, 1), source, 1), source, copy, 2);
  EXPECT_TRUE(absl::IsAborted(SwapBucket(state, source, 1).status()));
  EXPECT_TRUE(absl::IsAborted(ResumeBucket(state, source, 1).status()));
  EXPECT_TRUE(CancelConversion(state, "db")->IsDropped(copy));
  state = *SwapBucket(state, source, 2);
  const Bucket& successor = *state.FindBucket("db");
  EXPECT_TRUE(successor.id == copy && successor.lasting_id() == source && state.IsDropped(source));
  EXPECT_TRUE(successor.mode == BucketMode::kStrict && !successor.tablets.is_together());
}

class SplitChangesTest : public ::testing::Test {
 protected:
  static constexpr PartitionId kSource{7};

  SplitChangesTest() {
    state_.level = kLevelOfTablets;
    const TabletMap tablets = TabletMap::Spread({&kSource, 1});
    for (const char* const name : {"db", "twin"})
      state_ = *CreateTypedBucket(state_, name, BucketPlacement::kSpread, {.tablets = tablets});
    state_ = *CreateCache(state_, "cache", BucketPlacement::kSpread, {.bytes_max = kCacheBoundMin, .tablets = tablets});
    id_ = state_.FindBucket("db")->id;
    state_ = *Begin();
    low_ = state_.FindSplit()->low;
  }
  absl::StatusOr<ClusterState> Begin() const { return BeginSplit(state_, id_, kSource, /*shards=*/1); }

  ClusterState state_ = *MakeInitialState("token", 1, {{"n1", "h1:7400", "h1:7401"}});
  BucketId id_;
  PartitionId low_;
};

TEST_F(SplitChangesTest, T60JobsRunOnlyInListedTabletsThatAreNotPaused) {
  EXPECT_TRUE(absl::IsAborted(Begin().status()));
  EXPECT_TRUE(IsClosedToJobs(state_, id_, low_) && !IsClosedToJobs(state_, id_, kSource));
  state_ = *PauseTablet(*ResumeTablet(*PauseTablet(state_, low_, 1), low_, 1), low_, 2);
  EXPECT_TRUE(IsClosedToJobs(state_, id_, kSource));
  EXPECT_TRUE(absl::IsAborted(CompleteSplit(state_, low_, 1).status()));
  state_ = *CompleteSplit(state_, low_, 2);
  EXPECT_TRUE(IsClosedToJobs(state_, id_, kSource) && !IsClosedToJobs(state_, id_, low_));
  EXPECT_EQ(state_.FindBucket("twin")->tablets.size(), 2U);
  EXPECT_EQ(state_.FindBucket("cache")->tablets.size(), 1U);
}

TEST_F(SplitChangesTest, T59ACancelledSplitUsesUpItsTargets) {
  state_ = *PauseSplits(state_, /*paused=*/true);
  EXPECT_TRUE(state_.IsDropped(id_, low_) && !state_.IsDropped(id_, kSource));
  EXPECT_TRUE(absl::IsFailedPrecondition(Begin().status()));
  state_ = *PauseSplits(state_, /*paused=*/false);
  EXPECT_FALSE(Begin()->FindSplit()->HasTarget(low_));
}

TEST_F(SplitChangesTest, T61ABacklogSlowsWritesWhileTheLeaderAsks) {
  const SwapCall call{.source = id_, .number = 1, .split = low_, .partition = kSource, .backlog_max = 2};
  const MonotonicTime now;
  CopyTracker tracker;
  ASSERT_TRUE(tracker.Begin(call) && tracker.NameChanges(call, now).ok());
  RecordKey key{kSource, id_, ""};
  for (const bool grows : {false, false, true, true}) {
    const Duration before = tracker.DelayOf(state_, key, now);
    key.key += 'k';
    tracker.Note(state_, key);
    ASSERT_TRUE(tracker.NameChanges(call, now).ok());
    EXPECT_EQ(tracker.DelayOf(state_, key, now) > before, grows) << key.key;
  }
  EXPECT_EQ(tracker.LongestDelay(now), tracker.DelayOf(state_, key, now));
  EXPECT_EQ(tracker.DelayOf(state_, key, now + std::chrono::seconds(10)), Duration{0});
  EXPECT_EQ(tracker.LongestDelay(now + std::chrono::seconds(10)), Duration{0});
  tracker.UpdateState(*CancelSplit(state_, low_));
  EXPECT_TRUE(tracker.empty());
}

TEST_F(SplitChangesTest, T62LateItemsAreRefused) {
  SwapCall call{.source = id_, .number = 1, .taken = 2, .split = low_, .partition = low_};
  CopyTracker tracker;
  ASSERT_TRUE(tracker.Begin(call) && tracker.AdmitItems(call).ok());
  --call.taken;
  EXPECT_TRUE(absl::IsAborted(tracker.AdmitItems(call)));
  ++call.number;
  EXPECT_TRUE(absl::IsFailedPrecondition(tracker.AdmitItems(call)));
}

}  // namespace swaps_test
}  // namespace henge
