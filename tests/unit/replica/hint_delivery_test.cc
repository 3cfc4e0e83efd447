// The delivery of hints: targets, times, and the removal after the acks (P16, P18, P34, P39).
#include "replica/hints/hint_delivery.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "core/model/messages/repair_refusal.h"
#include "tests/unit/replica/hint_rig.h"

namespace henge::node_test {
namespace hint_delivery_test {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

const Object kOne = MakeObject({{1, 1, "one"}});
const Object kTwo = MakeObject({{2, 1, "two"}});

class HintDeliveryTest : public ::testing::Test {
 protected:
  void SetUp() override { rig.StartDelivery(); }

  void Keep(const Object& object, std::optional<RecordKey> key = std::nullopt) {
    ASSERT_TRUE(rig.StoreNow(rig.HintOf(object, std::move(key))).ok());
  }
  std::vector<size_t> Open(MemberId to) { return rig.transport.Open<MergeRequest>(to); }
  void Ack(MemberId from) { rig.transport.Answer(Open(from).at(0), PeerReply(MergeReply{})); }
  void AckAll(MemberId from) {
    while (!Open(from).empty()) Ack(from);
  }
  void Refuse(MemberId from, absl::Status status) { rig.transport.Answer(Open(from).at(0), std::move(status)); }

  HintRig rig;
};

TEST_F(HintDeliveryTest, SendsSoonAndRemovesAfterTheAck) {
  Keep(kOne);
  EXPECT_TRUE(Open(rig.target).empty()) << "delivery waits for more hints";
  rig.loop.Pass(seconds(1));
  ASSERT_EQ(Open(rig.target).size(), 1u);
  const auto& sent = std::get<MergeRequest>(rig.transport.sent[Open(rig.target)[0]].request);
  EXPECT_EQ(sent.object, kOne.Encode());
  EXPECT_EQ(sent.epoch, rig.ring->Epoch(rig.key.partition));
  EXPECT_EQ(rig.store.hints.size(), 1u) << "an unacknowledged copy stays";
  Ack(rig.target);
  EXPECT_TRUE(rig.store.hints.empty());
  HintFigures figures = rig.keeper->figures();
  EXPECT_EQ(figures.delivered, 1u);
  EXPECT_TRUE(figures.pending.empty());
}

// The backup's command is gone, so the target refuses for 30 s. Doubled pauses would then last as long again.
TEST_F(HintDeliveryTest, I15AHintFollowsSoonAfterABackupHasHeldItUp) {
  Keep(kOne);
  for (int second = 0; second < 35; ++second) {
    rig.loop.Pass(seconds(1));
    while (!Open(rig.target).empty()) Refuse(rig.target, RepairsWaitForBackupError());
  }
  rig.loop.Pass(seconds(1));
  AckAll(rig.target);
  EXPECT_TRUE(rig.store.hints.empty());
  EXPECT_EQ(rig.tracer.events["HintRefused"], 0);
}

TEST_F(HintDeliveryTest, I15ABackupHoldsUpNoHintsOfOtherBuckets) {
  constexpr size_t kHeld = 20;  // These fill several pages.
  const BucketId other = rig.ring->state().next_bucket_id;
  rig.ring = Changed(rig.ring, [other](ClusterState* state) { state->buckets.push_back({.id = other, .name = "b"}); });
  rig.keeper->UpdateRing(rig.ring);
  rig.delivery->UpdateRing(rig.ring);
  rig.StoreMany(kOne, kHeld);
  RecordKey last = rig.store.hints.rbegin()->first.record;
  last.bucket = other;
  last.key = "{" + last.key + "}";  // It lies in the same partition, behind all others.
  Keep(kOne, last);
  rig.loop.Pass(seconds(1));
  size_t refused = 0;
  while (!Open(rig.target).empty()) {
    if (std::get<MergeRequest>(rig.transport.sent[Open(rig.target)[0]].request).key.bucket == other) {
      Ack(rig.target);
    } else {
      Refuse(rig.target, RepairsWaitForBackupError());
      ++refused;
    }
  }
  EXPECT_EQ(rig.store.hints.size(), kHeld);
  EXPECT_LT(refused, kHeld) << "one page is enough to learn of the backup";
}

// A damaged block of the disk holds up neither the other hints nor, for long, a member that leaves.
TEST_F(HintDeliveryTest, P19HintsThatCantBeReadHoldUpNoLeavingForLong) {
  rig.StoreMany(kOne, 3);
  const HintKey lost{rig.target, rig.key};
  ASSERT_TRUE(rig.store.hints.contains(lost));
  rig.store.damaged.insert(lost);
  rig.loop.Pass(seconds(1));
  AckAll(rig.target);
  ASSERT_EQ(rig.store.hints.size(), 1u) << "the other two were delivered";
  EXPECT_EQ(rig.keeper->figures().unreadable, 1u);
  const HintShelf& shelf = rig.keeper->shelf();
  rig.loop.Pass(minutes(8));
  EXPECT_FALSE(shelf.empty()) << "the disk may come back";
  rig.loop.Pass(minutes(4));
  EXPECT_TRUE(shelf.empty()) << "the member may leave";
  EXPECT_TRUE(shelf.HoldsAny(rig.key.partition)) << "a hint that comes back must not meet a reaping";
  EXPECT_EQ(rig.tracer.events["HintsDamaged"], 1) << "it is said once";

  Keep(kOne, rig.KeyWith([this](PartitionId p) {
    return p != rig.key.partition && rig.ring->Owners(p)[0] == rig.target && !rig.ring->IsOwner(p, MemberId(1));
  }));
  EXPECT_FALSE(shelf.empty()) << "the new hint can be read";
  rig.loop.Pass(seconds(61));
  AckAll(rig.target);
  EXPECT_EQ(rig.store.hints.size(), 1u);
  EXPECT_TRUE(shelf.empty());

  rig.store.damaged.clear();
  rig.loop.Pass(seconds(61));
  EXPECT_FALSE(shelf.empty()) << "the disk has come back";
  AckAll(rig.target);
  EXPECT_TRUE(rig.store.hints.empty());
  EXPECT_EQ(rig.keeper->figures().unreadable, 0u);
}

// To remove a hint, the shelf reads those of the same record for all members. One of them lies in a damaged block here.
TEST_F(HintDeliveryTest, P19AHintThatCantBeRemovedHoldsUpNothingForLong) {
  ASSERT_TRUE(rig.StoreNow(rig.HintOf(kOne, std::nullopt, rig.other)).ok());
  rig.StoreMany(kOne, 6);
  rig.store.damaged.insert(HintKey{rig.other, rig.key});
  rig.loop.Pass(seconds(1));
  AckAll(rig.target);
  EXPECT_EQ(rig.store.hints.size(), 2u) << "all other hints were delivered, and removed";
  EXPECT_EQ(rig.keeper->figures().unreadable, 2u);
  EXPECT_EQ(rig.keeper->figures().set_aside, 0u) << "a damaged block stays where it is";
  EXPECT_FALSE(rig.keeper->shelf().empty());
  for (int i = 0; i < 12; ++i) {
    rig.loop.Pass(seconds(61));
    AckAll(rig.target);
  }
  EXPECT_TRUE(rig.keeper->shelf().empty()) << "the member may leave";
}

// A previous run kept a hint for a member that has since been removed. It goes to all present owners (P18).
TEST_F(HintDeliveryTest, P18AHintForWhoIsNoMemberGoesToAllOwners) {
  rig.store.hints[{MemberId(99), rig.key}] = {.object = kOne.Encode(), .needed = 2, .stored_at_ms = 5};
  rig.Restart();
  rig.StartDelivery();
  rig.loop.Run();
  rig.loop.Pass(seconds(1));
  for (MemberId owner : rig.ring->Owners(rig.key.partition)) {
    EXPECT_EQ(rig.store.hints.size(), 1u);
    ASSERT_EQ(Open(owner).size(), 1u);
    Ack(owner);
  }
  EXPECT_TRUE(rig.store.hints.empty());
  EXPECT_EQ(rig.tracer.events["HintsForNoMember"], 1);
  HintFigures figures = rig.keeper->figures();
  EXPECT_EQ(figures.redirected, 1u);
}

// One owner takes nothing from before a reaping (P22). The hint stays until all the others have it.
TEST_F(HintDeliveryTest, P22AHintThatOneOwnerFindsStaleStaysForTheOthers) {
  rig.store.hints[{MemberId(99), rig.key}] = {.object = kOne.Encode(), .needed = 2, .stored_at_ms = 5};
  rig.Restart();
  rig.StartDelivery();
  rig.loop.Run();
  rig.loop.Pass(seconds(1));
  const std::span<const MemberId> owners = rig.ring->Owners(rig.key.partition);
  Refuse(owners[0], absl::OutOfRangeError("stale era"));
  Ack(owners[1]);
  Refuse(owners[2], absl::UnavailableError("no connection"));
  EXPECT_EQ(rig.Durable(MemberId(99)), kOne);
  rig.loop.Pass(seconds(2));
  Refuse(owners[0], absl::OutOfRangeError("stale era"));
  Ack(owners[1]);
  Ack(owners[2]);
  EXPECT_TRUE(rig.store.hints.empty());
  EXPECT_EQ(rig.tracer.events["StaleHintDropped"], 0);
}

// Owners may raise their floor too early: they were down while a reaping waited for this very hint.
TEST_F(HintDeliveryTest, P22AHintThatAllOwnersFindStaleStaysIfItIsNotStaleHere) {
  Keep(kOne);
  rig.loop.Pass(seconds(1));
  Refuse(rig.target, absl::OutOfRangeError("stale era"));
  for (MemberId owner : rig.ring->Owners(rig.key.partition)) {
    if (owner != rig.target) Refuse(owner, absl::OutOfRangeError("stale era"));
  }
  EXPECT_EQ(rig.Durable(), kOne);
  EXPECT_EQ(rig.tracer.events["StaleHintDropped"], 0);
}

// The target returns after its hints were removed, for example because they became dirty marks: nothing is left to do.
TEST_F(HintDeliveryTest, ATargetComesBackAfterItsHintsHaveGone) {
  for (MemberId target : {rig.target, rig.other}) {
    ASSERT_TRUE(rig.StoreNow(rig.HintOf(kOne, std::nullopt, target)).ok());
  }
  rig.Live({rig.target, rig.other});
  for (MemberId target : {rig.target, rig.other}) {
    rig.keeper->shelf().Remove({target, rig.key}, ObjectDigest(kOne.Encode()), [](const absl::StatusOr<bool>&) {});
  }
  rig.loop.Run();
  ASSERT_TRUE(rig.store.hints.empty());
  rig.Live({});
  rig.loop.Pass(seconds(5));
  EXPECT_FALSE(rig.loop.has_timers());
}

// A newer version that was merged while the older one was in flight stays, and goes next (P16).
TEST_F(HintDeliveryTest, AHintThatGrewInFlightStays) {
  Keep(kOne);
  rig.loop.Pass(seconds(1));
  Keep(kTwo);
  Ack(rig.target);
  ASSERT_EQ(rig.store.hints.size(), 1u);
  EXPECT_EQ(rig.Durable().siblings().size(), 2u);
  rig.loop.Pass(seconds(2));
  Ack(rig.target);
  EXPECT_TRUE(rig.store.hints.empty());
}

// Without hints no timer wakes the loop.
TEST_F(HintDeliveryTest, WithoutHintsThereIsNoTimer) {
  rig.loop.Run();
  EXPECT_FALSE(rig.loop.has_timers());
  Keep(kOne);
  rig.loop.Pass(seconds(1));
  Ack(rig.target);
  rig.loop.Pass(seconds(5));
  EXPECT_FALSE(rig.loop.has_timers());
  rig.Live({});
  EXPECT_FALSE(rig.loop.has_timers());
}

TEST_F(HintDeliveryTest, BacksOffAndComesBackWithTheTarget) {
  Keep(kOne);
  rig.loop.Pass(seconds(1));
  Refuse(rig.target, absl::UnavailableError("no connection"));
  EXPECT_EQ(rig.store.hints.size(), 1u);
  int calls = 0;
  for (int i = 0; i < 600; ++i) {
    rig.loop.Pass(milliseconds(500));
    while (!Open(rig.target).empty()) {
      ++calls;
      Refuse(rig.target, absl::UnavailableError("no connection"));
    }
  }
  EXPECT_GE(calls, 8);
  EXPECT_LE(calls, 25) << "few attempts in five minutes";
  rig.Live({rig.target});
  rig.loop.Pass(seconds(5));
  for (size_t open : Open(rig.target)) rig.transport.Answer(open, absl::UnavailableError("no connection"));
  rig.Live({});
  rig.loop.Pass(milliseconds(1));
  ASSERT_EQ(Open(rig.target).size(), 1u) << "sent at once when the target is back";
  Ack(rig.target);
  EXPECT_TRUE(rig.store.hints.empty());
}

// Each change of the ring starts an attempt at once, even if the attempts before it failed.
TEST_F(HintDeliveryTest, AttemptsAtChangesOfTheRingAreNotBackedOffFrom) {
  Keep(kOne);
  rig.loop.Pass(seconds(1));
  Refuse(rig.target, absl::ResourceExhaustedError("this node's disk is full"));
  for (int i = 0; i < 10; ++i) {
    rig.ring = Changed(rig.ring, [](ClusterState*) {});
    rig.delivery->UpdateRing(rig.ring);
    rig.loop.Pass(milliseconds(10));
    ASSERT_EQ(Open(rig.target).size(), 1u) << i;
    Refuse(rig.target, absl::ResourceExhaustedError("this node's disk is full"));
  }
  rig.loop.Pass(seconds(1));
  ASSERT_EQ(Open(rig.target).size(), 1u);
  Ack(rig.target);
  EXPECT_TRUE(rig.store.hints.empty());
}

// Liveness is only an opinion, so a dead target still gets a hint now and then, but no flood (H39).
TEST_F(HintDeliveryTest, ADeadTargetIsTriedWithOneHintNowAndThen) {
  rig.Live({rig.target});
  rig.StoreMany(kOne, 6);
  rig.loop.Pass(seconds(20));
  EXPECT_TRUE(Open(rig.target).empty());
  rig.loop.Pass(seconds(60));
  EXPECT_EQ(Open(rig.target).size(), 1u) << "one of six hints";
  Ack(rig.target);
  EXPECT_EQ(Open(rig.target).size(), 4u) << "after an answer the next page follows";
  while (!Open(rig.target).empty()) Ack(rig.target);
  EXPECT_TRUE(rig.store.hints.empty());
}

TEST_F(HintDeliveryTest, SendsAPageAtATimeInStorageOrder) {
  rig.StoreMany(kOne, 10);
  rig.loop.Pass(seconds(1));
  PartitionId last;
  int acked = 0;
  while (!Open(rig.target).empty()) {
    ASSERT_LE(Open(rig.target).size(), 4u) << "at most four calls are in flight";
    for (size_t open : Open(rig.target)) {
      const PartitionId partition = std::get<MergeRequest>(rig.transport.sent[open].request).key.partition;
      EXPECT_GE(partition, last);
      last = partition;
      rig.transport.Answer(open, PeerReply(MergeReply{}));
      ++acked;
    }
  }
  EXPECT_EQ(acked, 10);
  EXPECT_TRUE(rig.store.hints.empty());
}

// A hint that its target refuses as broken does not hold up the others (H50).
TEST_F(HintDeliveryTest, APoisonedHintStandsInNobodysWay) {
  rig.StoreMany(kOne, 6);
  rig.loop.Pass(seconds(1));
  Refuse(rig.target, absl::DataLossError("not an object"));
  while (!Open(rig.target).empty()) Ack(rig.target);
  EXPECT_EQ(rig.store.hints.size(), 1u) << "the refused hint may be the last copy";
  EXPECT_EQ(rig.tracer.events["HintRefused"], 1);
}

// The target was replaced as an owner while its hint was pending (H18, P18).
TEST_F(HintDeliveryTest, AHintForWhoIsNoOwnerAnyMoreGoesToAllOwners) {
  rig.Live({rig.target});
  Keep(kOne);
  const std::span<const MemberId> before = rig.ring->Owners(rig.key.partition);
  const std::vector<MemberId> stay(before.begin() + 1, before.end());
  rig.ring = Changed(rig.ring, [&](ClusterState* state) {
    state->owners[rig.key.partition.value()] = {stay[0], stay[1], MemberId(1)};
  });
  rig.keeper->UpdateRing(rig.ring);
  rig.delivery->UpdateRing(rig.ring);
  rig.loop.Pass(milliseconds(1));
  EXPECT_TRUE(Open(rig.target).empty());
  ASSERT_EQ(Open(stay[0]).size(), 1u);
  ASSERT_EQ(Open(stay[1]).size(), 1u);
  EXPECT_EQ(rig.local.merges, 1) << "this node is an owner now, too";
  Ack(stay[0]);
  EXPECT_EQ(rig.store.hints.size(), 1u) << "a hint goes only after all owners have acknowledged it";
  Refuse(stay[1], absl::UnavailableError("no connection"));
  EXPECT_EQ(rig.store.hints.size(), 1u);
  rig.loop.Pass(seconds(2));
  Ack(stay[0]);
  Ack(stay[1]);
  EXPECT_TRUE(rig.store.hints.empty());
  HintFigures figures = rig.keeper->figures();
  EXPECT_EQ(figures.redirected, 1u);
}

// While a partition moves, the hint stays until all who hold it have it.
TEST_F(HintDeliveryTest, P18ADeadNewOwnerKeepsNoHintFromItsTarget) {
  const PartitionId partition = rig.key.partition;
  MemberId newcomer(2);
  while (rig.ring->IsOwner(partition, newcomer)) newcomer = MemberId(newcomer.value() + 1);
  rig.ring = Changed(rig.ring, [&](ClusterState* state) {
    PreferenceList others = state->owners[partition.value()];
    others.back() = newcomer;
    state->moves[partition] = {.step = MoveStep::kCopying, .others = others};
  });
  rig.keeper->UpdateRing(rig.ring);
  rig.delivery->UpdateRing(rig.ring);
  rig.Live({newcomer});
  Keep(kOne);
  int sent = 0;
  for (int i = 0; i < 1200; ++i) {
    rig.loop.Pass(milliseconds(500));
    for (; !Open(rig.target).empty(); ++sent) Ack(rig.target);
    ASSERT_TRUE(Open(newcomer).empty() && Open(rig.other).empty());
    ASSERT_GE(sent, i < 2 ? 0 : 1) << "the target gets it at once";
  }
  EXPECT_LE(sent, 12) << "a few times in ten minutes";
  EXPECT_EQ(rig.store.hints.size(), 1u) << "it stays for the new owner";
  ASSERT_EQ(rig.keeper->figures().pending.size(), 1u);
  EXPECT_EQ(rig.keeper->figures().pending[0].awaited, newcomer);
  Keep(kTwo);
  for (int i = 0; i < 130 && Open(rig.target).empty(); ++i) rig.loop.Pass(milliseconds(500));
  ASSERT_EQ(Open(rig.target).size(), 1u) << "a later write in the same hint goes to the target, too";
  Ack(rig.target);
  rig.loop.Pass(milliseconds(500));
  rig.Live({});
  rig.loop.Pass(milliseconds(1));
  ASSERT_EQ(Open(newcomer).size(), 1u);
  const std::span<const MemberId> owners = rig.ring->Owners(partition);
  std::vector<MemberId> holders(owners.begin(), owners.end());
  holders.push_back(newcomer);
  for (MemberId holder : holders) Ack(holder);
  EXPECT_TRUE(rig.store.hints.empty());
}

// Five partitions move to members whose disks are full. Their hints fill a page and stay. The next one is for a settled
// partition.
TEST_F(HintDeliveryTest, P18ANewOwnerWithAFullDiskHoldsUpNoHintsOfOtherPartitions) {
  const auto owned = [&](PartitionId p) {
    return rig.ring->Owners(p)[0] == rig.target && !rig.ring->IsOwner(p, MemberId(1));
  };
  std::vector<RecordKey> keys;
  for (int i = 0, from = 0; i < 6; ++i) {
    keys.push_back(rig.KeyWith(owned, from));
    from = std::stoi(keys.back().key.substr(1)) + 1;
  }
  std::sort(keys.begin(), keys.end());
  rig.ring = Changed(rig.ring, [&](ClusterState* state) {
    for (size_t i = 0; i < 5; ++i) {
      const PartitionId partition = keys[i].partition;
      MemberId newcomer(2);
      while (rig.ring->IsOwner(partition, newcomer)) newcomer = MemberId(newcomer.value() + 1);
      PreferenceList others = state->owners[partition.value()];
      others.back() = newcomer;
      state->moves[partition] = {.step = MoveStep::kCopying, .others = others};
    }
  });
  rig.keeper->UpdateRing(rig.ring);
  rig.delivery->UpdateRing(rig.ring);
  for (const RecordKey& key : keys) Keep(kOne, key);
  for (int second = 0; second < 20; ++second) {
    rig.loop.Pass(seconds(1));
    for (MemberId member : {MemberId(2), MemberId(3), MemberId(4), MemberId(5)}) {
      while (!Open(member).empty()) {
        const auto& sent = std::get<MergeRequest>(rig.transport.sent[Open(member)[0]].request);
        if (rig.ring->IsOwner(sent.key.partition, member)) {
          Ack(member);
        } else {
          Refuse(member, absl::ResourceExhaustedError("this node's disk is full"));
        }
      }
    }
  }
  EXPECT_EQ(rig.store.hints.size(), 5u);
  EXPECT_FALSE(rig.store.hints.contains({rig.target, keys[5]}));
}

TEST_F(HintDeliveryTest, AHintForARemovedMemberGoesToAllOwners) {
  Keep(kOne);
  rig.ring = Changed(rig.ring, [&](ClusterState* state) {
    std::erase_if(state->members, [&](const Member& member) { return member.id == rig.target; });
    auto& owners = state->owners[rig.key.partition.value()];
    owners.erase(owners.begin());
  });
  rig.keeper->UpdateRing(rig.ring);
  rig.delivery->UpdateRing(rig.ring);
  rig.loop.Pass(seconds(1));
  const std::span<const MemberId> owners = rig.ring->Owners(rig.key.partition);
  ASSERT_EQ(owners.size(), 2u);
  Ack(owners[0]);
  Ack(owners[1]);
  EXPECT_TRUE(rig.store.hints.empty());
}

// Hints of a dropped bucket are removed, and an event reports it (P34).
TEST_F(HintDeliveryTest, HintsOfADroppedBucketAreDroppedAndSaid) {
  rig.Live({rig.target});
  Keep(kOne);
  rig.ring = Changed(rig.ring, [](ClusterState* state) { state->buckets.clear(); });
  rig.keeper->UpdateRing(rig.ring);
  rig.delivery->UpdateRing(rig.ring);
  rig.loop.Pass(milliseconds(1));
  EXPECT_TRUE(rig.store.hints.empty());
  EXPECT_EQ(rig.tracer.events["HintDropped"], 1);
  EXPECT_EQ(rig.transport.Count<MergeRequest>(), 0);
}

// A process that starts with hints delivers them without being asked (H20).
TEST_F(HintDeliveryTest, ARestartDeliversWhatItFinds) {
  rig.Live({rig.target});
  Keep(kOne);
  rig.Restart();
  rig.StartDelivery();
  rig.loop.Pass(seconds(1));
  ASSERT_EQ(Open(rig.target).size(), 1u);
  Ack(rig.target);
  EXPECT_TRUE(rig.store.hints.empty());
}

// Delivery stays within the budget (H30).
TEST(HintBudgetTest, DeliveryKeepsToTheBudget) {
  HintRig rig;
  rig.StartDelivery({.bytes_per_second_max = 2000, .burst = milliseconds(100)});
  const Object large = MakeObject({{1, 1, std::string(900, 'x')}});
  rig.StoreMany(large, 12);
  for (int step = 0; step < 30; ++step) {
    rig.loop.Pass(milliseconds(100));
    for (size_t open : rig.transport.Open<MergeRequest>(rig.target)) {
      rig.transport.Answer(open, PeerReply(MergeReply{}));
    }
  }
  // Three seconds, with half a second to settle: five or six hints of about 1,000 bytes.
  EXPECT_GE(rig.transport.Count<MergeRequest>(), 4);
  EXPECT_LE(rig.transport.Count<MergeRequest>(), 8);
}

}  // namespace hint_delivery_test
}  // namespace henge::node_test
