// What reaping asks of a replica. It checks stamps in the step that merges (P21, P22, P24). A record goes or shrinks
// only in the form that was proved (P23, P40).
#include <gtest/gtest.h>

#include "core/model/trees/merkle.h"
#include "core/model/versions/object_builder.h"
#include "replica/model/reap_books.h"
#include "tests/unit/replica/replica_rig.h"

namespace henge::node_test {
namespace replica_reaping_test {

class ReplicaReapingTest : public ::testing::Test {
 protected:
  ReplicaReapingTest() {
    EXPECT_TRUE(rig.engine.OpenTrees(rig.ring->cluster()).ok());
    rig.Restart();
    rig.replica->HeedReaping(&books, [this](PartitionId) { ++behind; });
  }

  absl::Status MergeWith(Era era, const Object& object) {
    MergeRequest request = rig.MergeOf(object);
    request.era = era;
    auto answer = rig.Peer(std::move(request));
    rig.loop.Run();
    return answer->has_value() ? (*answer)->status() : absl::UnknownError("not answered");
  }
  uint64_t HashOf(const Object& object) const {
    return RecordHash(rig.engine.tree_key(), key.bucket, key.key, object.Encode());
  }
  template <class Call>
  bool Did(Call call) {
    std::optional<absl::StatusOr<bool>> end;
    call([&end](absl::StatusOr<bool> done) { end = std::move(done); });
    rig.loop.Run();
    return end.has_value() && end->ok() && **end;
  }

  ReplicaRig rig;
  ReapBooks books;
  int behind = 0;
  const Object value = MakeObject({{1, 1, "v"}});
  const RecordKey key = rig.MergeOf(value).key;
};

TEST_F(ReplicaReapingTest, P22OlderContentIsRefusedAfterTheFloor) {
  books.eras.Set(key.partition, {.known = Era(2), .proved = true, .era = Era(2), .floor = Era(1)});
  EXPECT_TRUE(MergeWith(Era(1), value).ok());
  books.eras.Set(key.partition, {.known = Era(2), .proved = true, .era = Era(2), .floor = Era(2)});
  EXPECT_TRUE(absl::IsOutOfRange(MergeWith(Era(1), MakeObject({{2, 1, "late"}}))));
  EXPECT_EQ(rig.Durable(), value);
  EXPECT_TRUE(MergeWith(Era(2), MakeObject({{2, 1, "new"}})).ok());
  EXPECT_EQ(behind, 0);
}

// The engine of this rig fails the test if it gets a table.
TEST_F(ReplicaReapingTest, P45APageThatHasWaitedBeyondTheFloorEntersNoTable) {
  books.eras.Set(key.partition, {.known = Era(2), .proved = true, .era = Era(2), .floor = Era(1)});
  CopyTable table;
  rig.replica->AddToTable({key.partition, Era(1)}, {{key, value.Encode()}}, &table);
  ASSERT_FALSE(table.records.at(0).is_left);
  books.eras.Set(key.partition, {.known = Era(2), .proved = true, .era = Era(2), .floor = Era(2)});
  std::vector<TableRecord> left;
  rig.replica->Ingest(std::move(table), [&left](std::vector<TableRecord> rest) { left = std::move(rest); });
  rig.loop.Run();
  ASSERT_EQ(left.size(), 1U);
  EXPECT_TRUE(absl::IsOutOfRange(MergeWith(left[0].era, value)));
}

TEST_F(ReplicaReapingTest, P24ContentOfAnUnknownRoundShowsThatTheDiskIsOld) {
  EXPECT_TRUE(absl::IsUnavailable(MergeWith(Era(1), value)));
  EXPECT_TRUE(rig.Durable().empty());
  EXPECT_EQ(behind, 1);
}

TEST_F(ReplicaReapingTest, P23OnlyTheProvedRecordIsErased) {
  ASSERT_TRUE(MergeWith(Era(), value).ok());
  ASSERT_TRUE(MergeWith(Era(), MakeObject({{2, 1, "more"}})).ok());
  const Object both = rig.Durable();
  EXPECT_FALSE(Did([&](auto done) { rig.replica->Erase(key, HashOf(value), Sync::kNow, std::move(done)); }));
  EXPECT_EQ(rig.Durable(), both);
  EXPECT_TRUE(Did([&](auto done) { rig.replica->Erase(key, HashOf(both), Sync::kNow, std::move(done)); }));
  EXPECT_TRUE(rig.Durable().empty());
  books.condemned[key] = HashOf(both);
  EXPECT_TRUE(MergeWith(Era(), both).ok()) << "the others may not have erased it yet";
  EXPECT_TRUE(rig.Durable().empty());
}

TEST_F(ReplicaReapingTest, P40OnlyTheProvedVectorIsFolded) {
  Object object = MakeObject({{1, 1, "v"}});
  ObjectBuilder::Vv(object).Raise(MakeDot(2, 1).actor, 5);
  ASSERT_TRUE(MergeWith(Era(), object).ok());
  EXPECT_FALSE(Did([&](auto done) { rig.replica->FoldVector(key, HashOf(value), std::move(done)); }));
  EXPECT_EQ(rig.Durable(), object);
  EXPECT_TRUE(Did([&](auto done) { rig.replica->FoldVector(key, HashOf(object), std::move(done)); }));
  EXPECT_EQ(rig.Durable(), value);
}

// A process that has minted a version sees it again after its reaping. That is no amnesia.
TEST_F(ReplicaReapingTest, P7AReapedVersionThatComesBackClosesNoLifetime) {
  auto minted = rig.Mint("v");
  rig.loop.Run();
  const Object mine = rig.Durable();
  books.eras.Set(key.partition, {.known = Era(1), .proved = true, .era = Era(1), .floor = Era(1)});
  ASSERT_TRUE(Did([&](auto done) { rig.replica->Erase(key, HashOf(mine), Sync::kNow, std::move(done)); }));
  ASSERT_TRUE(MergeWith(Era(1), mine).ok());
  EXPECT_EQ(rig.tracer.events["LifetimeClosed"], 0);
  auto next = rig.Mint("w", {.vv = mine.vv()});
  rig.loop.Run();
  ASSERT_TRUE(next->ok()) << "contexts from before the reaping are taken back";
  EXPECT_NE(next->result().dot, minted->result().dot);
  EXPECT_EQ(next->result().dot.actor.lifetime, minted->result().dot.actor.lifetime);
}

// The same happens without a reaping if the partition moves away and comes back (P28).
TEST_F(ReplicaReapingTest, P7AVersionThatComesBackWithItsPartitionClosesNoLifetime) {
  rig.Mint("v");
  rig.loop.Run();
  const Object mine = rig.Durable();
  ASSERT_TRUE(Did([&](auto done) { rig.replica->Erase(key, HashOf(mine), Sync::kNow, std::move(done)); }));
  ASSERT_TRUE(MergeWith(Era(), mine).ok());
  EXPECT_EQ(rig.Durable(), mine);
  EXPECT_EQ(rig.tracer.events["LifetimeClosed"], 0);
}

// A look at the store before that would miss the record, and no other one would follow.
TEST_F(ReplicaReapingTest, P20ADeletedRecordIsToBeReapedOnceTheStoreShowsIt) {
  rig.engine.hold_commits = true;
  rig.Merge(MakeObject({{.store = 2, .counter = 1, .tombstone = true}}));
  rig.loop.Run();
  EXPECT_TRUE(books.places.Due(0).empty());
  rig.engine.ReleaseCommits();
  rig.loop.Run();
  EXPECT_EQ(books.places.Due(0), std::vector<PartitionId>{key.partition});
}

TEST_F(ReplicaReapingTest, P24AnOldCopyKeepsOnlyWhatThisProcessHasMinted) {
  ASSERT_TRUE(MergeWith(Era(), value).ok());
  rig.Mint("mine");
  rig.loop.Run();
  ASSERT_EQ(rig.Durable().siblings().size(), 2u);
  EXPECT_TRUE(Did([&](auto done) { rig.replica->KeepOwnPart(key, std::move(done)); }));
  ASSERT_EQ(rig.Durable().siblings().size(), 1u);
  EXPECT_EQ(rig.Durable().siblings()[0].value, "mine");
  EXPECT_EQ(rig.Durable().vv().size(), 1u);
}

}  // namespace replica_reaping_test
}  // namespace henge::node_test
