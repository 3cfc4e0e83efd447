#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "core/model/ring/bucket_changes.h"
#include "sequencer/model/swaps/changed_records.h"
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

}  // namespace swaps_test
}  // namespace henge
