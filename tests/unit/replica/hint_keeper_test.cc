// The keeper of hints: what it accepts, refuses and shows to readers (P10-P12, P16, P17, P33, P34, P37).
#include "replica/hints/hint_keeper.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/replica/hint_rig.h"

namespace henge::node_test {
namespace hint_keeper_test {

using ::testing::HasSubstr;

const Object kOne = MakeObject({{1, 1, "one"}});
const Object kTwo = MakeObject({{2, 1, "two"}});

// The stored hint was acknowledged, so both versions stay (P16).
TEST(HintKeeperTest, AHintEntersByMerge) {
  HintRig rig;
  EXPECT_TRUE(rig.StoreNow(rig.HintOf(kOne)).ok());
  EXPECT_TRUE(rig.StoreNow(rig.HintOf(kTwo)).ok());
  EXPECT_EQ(rig.Durable().siblings().size(), 2u);
  EXPECT_TRUE(rig.Durable().Includes(kOne));
  EXPECT_TRUE(rig.Durable(rig.other).empty()) << "no other target has a hint";
}

TEST(HintKeeperTest, TwoHintsOfOneTurnFoldIntoOneAnother) {
  HintRig rig;
  auto first = rig.Store(rig.HintOf(kOne));
  auto second = rig.Store(rig.HintOf(kTwo));
  rig.loop.Run();
  EXPECT_TRUE((*first)->ok());
  EXPECT_TRUE((*second)->ok());
  EXPECT_EQ(rig.Durable().siblings().size(), 2u);
}

// No answer comes before the sync. A duplicate waits for the hint that it equals (P11, H17).
TEST(HintKeeperTest, AnswersAreDurable) {
  HintRig rig;
  rig.store.hold_commits = true;
  auto first = rig.Store(rig.HintOf(kOne));
  rig.loop.Run();
  auto again = rig.Store(rig.HintOf(kOne));
  rig.loop.Run();
  EXPECT_FALSE(first->has_value());
  EXPECT_FALSE(again->has_value());
  rig.store.ReleaseCommits();
  rig.loop.Run();
  EXPECT_TRUE((*first)->ok());
  EXPECT_TRUE((*again)->ok());
  EXPECT_EQ(rig.keeper->figures().unchanged, 1u);
}

// A duplicate of a hint that is being removed is stored as a new hint (P11).
TEST(HintKeeperTest, ADuplicateDuringTheRemovalIsWrittenAnew) {
  HintRig rig;
  ASSERT_TRUE(rig.StoreNow(rig.HintOf(kOne)).ok());
  rig.store.hold_commits = true;
  rig.keeper->shelf().Remove({rig.target, rig.key}, ObjectDigest(kOne.Encode()), [](const absl::StatusOr<bool>&) {});
  rig.loop.Run();
  auto again = rig.Store(rig.HintOf(kOne));
  rig.loop.Run();
  EXPECT_FALSE(again->has_value());
  rig.store.hold_commits = false;
  rig.store.ReleaseCommits();
  rig.loop.Run();
  ASSERT_TRUE(again->has_value());
  EXPECT_TRUE((*again)->ok());
  EXPECT_EQ(rig.Durable(), kOne) << "an acknowledged copy must exist";
}

TEST(HintKeeperTest, P24AReadWaitsForTheErasAndSkipsHintsFromBelowTheFloor) {
  ReapBooks books;
  HintRig rig;
  rig.keeper->HeedReaping(&books, [](PartitionId) {});
  ASSERT_TRUE(rig.StoreNow(rig.HintOf(kOne)).ok());
  books.doubts.DoubtAll();
  std::optional<absl::StatusOr<ReadReply>> read;
  rig.keeper->Read(rig.key, [&read](absl::StatusOr<ReadReply> reply) { read = std::move(reply); });
  rig.loop.Run();
  EXPECT_FALSE(read.has_value());
  books.eras.Set(rig.key.partition, {.known = Era(1), .era = Era(1), .floor = Era(1)});
  books.doubts.Compared();
  rig.loop.Run();
  ASSERT_TRUE(read.has_value() && read->ok());
  EXPECT_FALSE((*read)->found);
}

TEST(HintKeeperTest, P19AMemberThatLeavesTakesNoHintsOnceItOwnsNothing) {
  HintRig rig;
  const auto leave = [](ClusterState* state) { state->members[0].status = MemberStatus::kLeaving; };
  const auto own_nothing = [](ClusterState* state) {
    for (PreferenceList& owners : state->owners) EraseIf(&owners, [](MemberId id) { return id == MemberId(1); });
  };
  rig.ring = Changed(rig.ring, leave);
  rig.keeper->UpdateRing(rig.ring);
  EXPECT_TRUE(rig.StoreNow(rig.HintOf(kOne)).ok());
  rig.ring = Changed(rig.ring, own_nothing);
  rig.keeper->UpdateRing(rig.ring);
  const absl::Status refused = rig.StoreNow(rig.HintOf(kTwo));
  EXPECT_TRUE(absl::IsFailedPrecondition(refused)) << refused;
  EXPECT_FALSE(rig.keeper->shelf().empty()) << "it still has the first one to deliver";
}

// The coordinator learns the highest counter that is known of its actor (P7).
TEST(HintKeeperTest, TellsTheMintersCounter) {
  HintRig rig;
  HintRequest request = rig.HintOf(MakeObject({{1, 4, "one"}}));
  request.minter = MakeDot(1, 4).actor;
  auto answer = rig.Store(request);
  rig.loop.Run();
  EXPECT_EQ((*answer)->value().minter_counter, 4u);
  answer = rig.Store(request);
  rig.loop.Run();
  EXPECT_EQ((*answer)->value().minter_counter, 4u);
}

// A read merges the durable hints of all targets (P12).
TEST(HintKeeperTest, ReadsTheMergeOverAllTargets) {
  HintRig rig;
  ASSERT_TRUE(rig.StoreNow(rig.HintOf(kOne)).ok());
  ASSERT_TRUE(rig.StoreNow(rig.HintOf(kTwo, std::nullopt, rig.other)).ok());
  absl::StatusOr<ReadReply> read;
  rig.keeper->Read(rig.key, [&read](absl::StatusOr<ReadReply> reply) { read = std::move(reply); });
  rig.loop.Run();
  ASSERT_TRUE(read.ok());
  EXPECT_TRUE(read->found);
  EXPECT_EQ(Object::Decode(read->object)->siblings().size(), 2u);

  rig.store.hold_commits = true;
  rig.Store(rig.HintOf(MakeObject({{3, 1, "three"}})));
  rig.loop.Run();
  rig.keeper->Read(rig.key, [&read](absl::StatusOr<ReadReply> reply) { read = std::move(reply); });
  rig.loop.Run();
  EXPECT_EQ(Object::Decode(read->object)->siblings().size(), 2u) << "the hint that is not durable is not shown";
}

// Hints of another layout, and hints for members that own nothing here, are refused (P33, H18).
TEST(HintKeeperTest, RefusesWhatIsOfAnotherLayout) {
  HintRig rig;
  HintRequest stale = rig.HintOf(kOne);
  stale.epoch = LayoutEpoch(stale.epoch.value() + 1);
  EXPECT_TRUE(absl::IsAborted(rig.StoreNow(stale)));
  MemberId stranger;
  for (const Member& member : rig.ring->state().members) {
    if (!rig.ring->IsOwner(rig.key.partition, member.id)) stranger = member.id;
  }
  EXPECT_TRUE(absl::IsFailedPrecondition(rig.StoreNow(rig.HintOf(kOne, std::nullopt, stranger))));
  EXPECT_TRUE(absl::IsFailedPrecondition(rig.StoreNow(rig.HintOf(kOne, std::nullopt, MemberId(99)))))
      << "a member that was removed";
  const RecordKey mine = rig.KeyWith([&](PartitionId p) { return rig.ring->IsOwner(p, MemberId(1)); });
  const MemberId owner = rig.ring->Owners(mine.partition)[0];
  EXPECT_TRUE(absl::IsFailedPrecondition(rig.StoreNow(rig.HintOf(kOne, mine, owner)))) << "an owner keeps records";
  EXPECT_EQ(rig.keeper->figures().fenced, 4u);
  EXPECT_TRUE(rig.store.hints.empty());
}

// A hint of a dropped bucket is refused forever, a hint of an unknown bucket only for now (P34).
TEST(HintKeeperTest, TellsDroppedBucketsFromUnknownOnes) {
  HintRig rig;
  RecordKey unknown = rig.key;
  unknown.bucket = BucketId(77);
  EXPECT_TRUE(absl::IsAborted(rig.StoreNow(rig.HintOf(kOne, unknown))));
  rig.ring = Changed(rig.ring, [](ClusterState* state) { state->buckets.clear(); });
  rig.keeper->UpdateRing(rig.ring);
  EXPECT_TRUE(absl::IsFailedPrecondition(rig.StoreNow(rig.HintOf(kOne))));
}

// The target was removed from the cluster. The partition's layout epoch may be the same for both nodes (P18).
TEST(HintKeeperTest, P18AHintForWhoIsNoMemberIsRefusedAndCounted) {
  HintRig rig;
  for (int i = 0; i < 3; ++i) {
    const absl::Status refused = rig.StoreNow(rig.HintOf(kOne, std::nullopt, MemberId(99)));
    EXPECT_TRUE(absl::IsFailedPrecondition(refused));
    EXPECT_THAT(std::string(refused.message()), HasSubstr("member 99 is not in the cluster"));
  }
  EXPECT_EQ(rig.keeper->figures().refused_member, 3u);
  EXPECT_EQ(rig.tracer.events["HintForNoMemberRefused"], 1) << "reported once a minute";
  EXPECT_TRUE(rig.store.hints.empty());
  rig.clock.now += std::chrono::minutes(2);
  EXPECT_FALSE(rig.StoreNow(rig.HintOf(kOne, std::nullopt, MemberId(99))).ok());
  EXPECT_EQ(rig.tracer.events["HintForNoMemberRefused"], 2);
  const RecordKey mine = rig.KeyWith([&rig](PartitionId p) { return rig.ring->IsOwner(p, MemberId(1)); });
  EXPECT_THAT(std::string(rig.StoreNow(rig.HintOf(kOne, mine, MemberId(99))).message()),
              HasSubstr("member 99 is not in the cluster"))
      << "a removed member is refused, whoever owns the key now";
  EXPECT_EQ(rig.keeper->figures().refused_member, 5u);
}

TEST(HintKeeperTest, GarbageIsRefusedAndHarmsNothing) {
  HintRig rig;
  HintRequest garbage = rig.HintOf(kOne);
  garbage.object = "no object at all";
  EXPECT_TRUE(absl::IsDataLoss(rig.StoreNow(garbage)));
  EXPECT_EQ(rig.keeper->figures().undecodable, 1u);
  EXPECT_TRUE(rig.StoreNow(rig.HintOf(kOne)).ok());
}

// The byte limit holds: a full store refuses new hints (P17).
TEST(HintKeeperTest, AFullStoreRefusesWhatWouldGrowIt) {
  HintRig rig(/*bytes_max=*/400);
  const Object large = MakeObject({{1, 1, std::string(150, 'x')}});
  ASSERT_TRUE(rig.StoreNow(rig.HintOf(large)).ok());
  absl::Status refused = rig.StoreNow(rig.HintOf(large, std::nullopt, rig.other));
  EXPECT_TRUE(absl::IsResourceExhausted(refused));
  EXPECT_THAT(std::string(refused.message()), HasSubstr("hints.bytes_max"));
  EXPECT_EQ(rig.tracer.events["HintStoreFull"], 1);
  EXPECT_TRUE(rig.StoreNow(rig.HintOf(large)).ok()) << "a hint that is already stored counts as a copy";
  EXPECT_TRUE(rig.StoreNow(rig.HintOf(kTwo, std::nullopt, rig.other)).ok()) << "a small hint has room";
  auto minted = rig.Mint(std::string(200, 'y'));
  rig.loop.Run();
  EXPECT_TRUE(absl::IsResourceExhausted(minted->minted->status()));
  // A removed hint makes room.
  rig.keeper->shelf().Remove({rig.target, rig.key}, ObjectDigest(large.Encode()), [](const absl::StatusOr<bool>&) {});
  rig.loop.Run();
  EXPECT_TRUE(rig.StoreNow(rig.HintOf(large)).ok());
}

// Hints on their way to the disk count against the limit, too.
TEST(HintKeeperTest, HintsUnderWayCountAgainstTheBound) {
  HintRig rig(/*bytes_max=*/400);
  rig.store.hold_commits = true;
  const Object large = MakeObject({{1, 1, std::string(150, 'x')}});
  rig.Store(rig.HintOf(large));
  rig.loop.Run();
  EXPECT_TRUE(absl::IsResourceExhausted(rig.StoreNow(rig.HintOf(large, std::nullopt, rig.other))));
}

// A disk with little space takes only deletes, and a full one nothing (P37).
TEST(HintKeeperTest, ADiskThatIsShortOfRoomTakesDeletesOnly) {
  HintRig rig;
  rig.store.disk = DiskClass::kControlOnly;
  EXPECT_TRUE(absl::IsResourceExhausted(rig.StoreNow(rig.HintOf(kOne))));
  EXPECT_TRUE(rig.StoreNow(rig.HintOf(MakeObject({{.store = 1, .counter = 1, .tombstone = true}}))).ok());
  rig.store.disk = DiskClass::kFull;
  EXPECT_TRUE(
      absl::IsResourceExhausted(rig.StoreNow(rig.HintOf(MakeObject({{.store = 2, .counter = 1, .tombstone = true}})))));
}

// After a restart the keeper knows the targets of its hints, and how many bytes each has (H20).
TEST(HintKeeperTest, ARestartCountsWhatIsThere) {
  HintRig rig;
  ASSERT_TRUE(rig.StoreNow(rig.HintOf(kOne)).ok());
  const HintFigures before = rig.keeper->figures();
  rig.Restart();
  const HintFigures after = rig.keeper->figures();
  ASSERT_EQ(after.pending.size(), 1u);
  EXPECT_EQ(after.pending[0].target, rig.target);
  EXPECT_EQ(after.pending[0].bytes, before.pending[0].bytes);
  EXPECT_TRUE(rig.StoreNow(rig.HintOf(kTwo)).ok());
  EXPECT_EQ(rig.Durable().siblings().size(), 2u) << "the merge starts from the hint of the previous run";
}

TEST(HintKeeperTest, ServesPeers) {
  HintRig rig;
  absl::StatusOr<PeerReply> reply;
  auto ask = [&](PeerRequest request, Duration left = std::chrono::seconds(1)) {
    rig.keeper->HandlePeer(rig.other, std::move(request), rig.clock.now + left,
                           [&reply](absl::StatusOr<PeerReply> r) { reply = std::move(r); });
    rig.loop.Run();
    return reply.status();
  };
  EXPECT_TRUE(ask(rig.HintOf(kOne)).ok());
  EXPECT_TRUE(std::holds_alternative<HintReply>(*reply));
  ReadRequest read{.key = rig.key, .epoch = rig.ring->Epoch(rig.key.partition), .from_hints = true};
  EXPECT_TRUE(ask(read).ok());
  EXPECT_EQ(std::get<ReadReply>(*reply).object, kOne.Encode());
  read.known_digest = ObjectDigest(kOne.Encode());
  EXPECT_TRUE(ask(read).ok());
  EXPECT_TRUE(std::get<ReadReply>(*reply).same);
  EXPECT_TRUE(absl::IsDeadlineExceeded(ask(read, Duration{0})));
  read.epoch = LayoutEpoch(99);
  EXPECT_TRUE(absl::IsAborted(ask(read)));
}

}  // namespace hint_keeper_test
}  // namespace henge::node_test
