#include "tests/sim/checkers/monitor.h"

#include <gtest/gtest.h>

#include "core/model/ring/slot.h"
#include "core/model/versions/object_builder.h"

namespace henge::sim {
namespace monitor_test {

constexpr MutationId kWrite = 7;

Object Version(uint64_t store, MutationId id) {
  Object object;
  ObjectBuilder::Add(object, {.dot = {{StoreId(store), Lifetime(1), 1}, 1}, .value = "v", .op_id = {0, id}});
  return object;
}

MutationRecord Acked(uint32_t primaries, uint32_t fallbacks, uint32_t w) {
  MutationRecord m;
  m.id = kWrite;
  m.key = "k";
  m.primaries = primaries;
  m.fallbacks = fallbacks;
  m.durable = primaries + fallbacks;
  m.w = w;
  return m;
}

class MonitorAck : public testing::Test {
 protected:
  // One owner has the write as a record, and one fallback as a hint.
  MonitorAck() {
    monitor_.OnCommit(1, "k", object_);
    monitor_.OnDurable(1, "k", object_.vv());
    monitor_.OnHint("k", object_);
    monitor_.OnHintDurable(4, MemberId(2), "k", object_.vv());
  }
  size_t ViolationsOf(const MutationRecord& m) {
    monitor_.OnAck(m);
    return monitor_.violations().size();
  }

  const Object object_ = Version(1, kWrite);
  Monitor monitor_;
};

TEST_F(MonitorAck, I12OneOwnerAndOneHintAreTwoNodes) { EXPECT_EQ(ViolationsOf(Acked(1, 1, 2)), 0u); }

TEST_F(MonitorAck, I12AHintIsNoOwnersCopy) { EXPECT_EQ(ViolationsOf(Acked(2, 0, 2)), 1u); }

TEST_F(MonitorAck, I12AnOwnersCopyIsNoHint) { EXPECT_EQ(ViolationsOf(Acked(0, 2, 2)), 1u); }

TEST_F(MonitorAck, I12FewerThanWIsNoAck) { EXPECT_EQ(ViolationsOf(Acked(1, 1, 3)), 1u); }

TEST_F(MonitorAck, I12OneNodeWithBothCountsOnce) {
  monitor_.OnHintDurable(1, MemberId(3), "k", object_.vv());
  EXPECT_EQ(ViolationsOf(Acked(1, 2, 2)), 1u);
}

TEST_F(MonitorAck, I12AnOwnerAndTheHintForItAreOneCopy) {
  monitor_.OnDurable(2, "k", object_.vv());
  EXPECT_EQ(ViolationsOf(Acked(2, 1, 3)), 1u);
}

TEST_F(MonitorAck, I12AHintThatIsNotDurableDoesNotCount) {
  const Object other = Version(2, kWrite + 1);
  monitor_.OnHint("k", other);
  MutationRecord m = Acked(0, 1, 1);
  m.id = kWrite + 1;
  EXPECT_EQ(ViolationsOf(m), 1u);
}

// Node 1 holds a write whose dot leaves a gap below it. Then a write is acknowledged that no store has shown.
size_t ViolationsOfUnstoredWrite(Duration invoked_after_the_other_ack) {
  Object object;
  ObjectBuilder::Add(object, {.dot = {{StoreId(1), Lifetime(1), 1}, 2}, .value = "v", .op_id = {0, kWrite}});
  Monitor monitor;
  monitor.OnCommit(1, "k", object);
  monitor.OnDurable(1, "k", object.vv());
  MutationRecord stored = Acked(1, 0, 1);
  stored.done_at += std::chrono::seconds(10);
  monitor.OnAck(stored);
  MutationRecord unstored = Acked(1, 0, 1);
  unstored.id = kWrite + 1;
  unstored.invoked_at = stored.done_at + invoked_after_the_other_ack;
  monitor.OnAck(unstored);
  return monitor.violations().size();
}

TEST(MonitorUnstoredDot, I12OnlyAWriteThatOverlapsMayHaveReplacedAVersionInItsBatch) {
  EXPECT_EQ(ViolationsOfUnstoredWrite(-std::chrono::seconds(1)), 0u);
  EXPECT_EQ(ViolationsOfUnstoredWrite(std::chrono::seconds(1)), 1u);
}

TEST_F(MonitorAck, I12H14AStrictWriteCountsOwnersAlone) {
  MutationRecord m = Acked(1, 1, 2);
  m.strict = true;
  EXPECT_EQ(ViolationsOf(m), 1u);
}

TEST_F(MonitorAck, I12TheCountsAddUp) {
  MutationRecord m = Acked(1, 1, 1);
  m.durable = 1;
  EXPECT_EQ(ViolationsOf(m), 1u);
}

TEST_F(MonitorAck, I5AHintsVersionsAreVersions) {
  Object reused;
  ObjectBuilder::Add(reused, {.dot = object_.siblings()[0].dot, .value = "another", .op_id = {0, kWrite}});
  monitor_.OnHint("k", reused);
  ASSERT_EQ(monitor_.violations().size(), 1u);
  EXPECT_EQ(monitor_.violations()[0].invariant, "I5");
}

// A record that expires after 100 s is erased at the time that the node's clock has shown at most.
size_t ViolationsOfErasure(int64_t clock_ms, bool restarts) {
  const Ring ring(*MakeInitialState("erasure", 1, {InitialMember{"a", "a:1", "a:2", "", 100}}));
  const RecordKey key{PartitionOf("k"), BucketId(1), "k"};
  Object object = Version(1, kWrite);
  ObjectBuilder::Siblings(object)[0].expires_at_ms = 100'000;
  Monitor monitor;
  monitor.LookAtClock(1, [clock_ms] { return clock_ms; });
  monitor.OnCommit(1, key.key, object);
  if (restarts) monitor.OnCrash(1);
  monitor.OnErase(1, key, ring);
  return monitor.violations().size();
}

TEST(MonitorErasure, I26AnExpiredRecordGoesAMinuteAfterItsExpiry) {
  EXPECT_EQ(ViolationsOfErasure(160'000, false), 0u);
  EXPECT_EQ(ViolationsOfErasure(159'999, false), 1u);
  EXPECT_EQ(ViolationsOfErasure(159'999, true), 0u) << "the record that was written last may be lost";
}

// The ledger of hints (I15).

class HintLedgerTest : public testing::Test {
 protected:
  static VersionVector Vv(uint64_t counter) {
    VersionVector vv;
    vv.Raise({StoreId(9), Lifetime(1), 1}, counter);
    return vv;
  }
  void Keep(uint64_t counter) {
    ledger_.OnPut(4, key_, Vv(counter));
    ledger_.OnPutDurable(4, key_, Vv(counter));
  }
  void Remove(uint64_t at_target) {
    ledger_.OnRemoval(4, key_);
    const VersionVector vv = Vv(at_target);
    ledger_.OnRemovalEnd(4, key_, true, [&](const VersionVector& hint) { return at_target > 0 && vv.Covers(hint); });
  }
  size_t Violations() {
    ledger_.CheckAllDelivered();
    return ledger_.violations().size();
  }

  const HintKey key_{MemberId(2), {PartitionId(7), BucketId(1), "k"}};
  HintLedger ledger_;
};

TEST_F(HintLedgerTest, I15AHintThatIsJoinedAndDeliveredIsAccountedFor) {
  Keep(1);
  Keep(2);
  Remove(2);
  EXPECT_EQ(Violations(), 0u);
  EXPECT_EQ(ledger_.figures().created, 1u);
  EXPECT_EQ(ledger_.figures().joined, 1u);
  EXPECT_EQ(ledger_.figures().delivered, 1u);
}

TEST_F(HintLedgerTest, I15P16AHintThatReplacesAnotherContainsIt) {
  Keep(2);
  ledger_.OnPut(4, key_, Vv(1));
  EXPECT_EQ(ledger_.violations().size(), 1u);
}

TEST_F(HintLedgerTest, I15P18AHintGoesOnlyWhenItsTargetHasIt) {
  Keep(2);
  Remove(1);
  EXPECT_EQ(Violations(), 1u);
  Keep(3);
  Remove(0);
  EXPECT_EQ(Violations(), 2u);
}

TEST_F(HintLedgerTest, I15AHintThatNobodyKeepsAndNobodyGotIsLost) {
  Keep(1);
  EXPECT_EQ(Violations(), 1u);
}

TEST_F(HintLedgerTest, I15ARestartLosesNoHint) {
  Keep(1);
  ledger_.OnCrash(4);
  ledger_.OnOpened(4, 1);
  EXPECT_EQ(ledger_.violations().size(), 0u);
  ledger_.OnOpened(4, 0);
  EXPECT_EQ(ledger_.violations().size(), 1u);
}

TEST_F(HintLedgerTest, I15ARemovalThatMetACrashMayHaveTakenEffectOrNot) {
  Keep(1);
  ledger_.OnRemoval(4, key_);
  ledger_.OnCrash(4);
  ledger_.OnOpened(4, 0);
  EXPECT_EQ(Violations(), 0u);
  ledger_.OnSeen(4, key_, Vv(1));
  EXPECT_EQ(Violations(), 1u) << "the hint is still there, and must be delivered";
}

TEST_F(HintLedgerTest, I15ALateAnswerOfAReadBringsNoHintBack) {
  Keep(1);
  Remove(1);
  ledger_.OnSeen(4, key_, Vv(1));
  EXPECT_EQ(Violations(), 0u);
}

TEST_F(HintLedgerTest, I15AHintThatOnlyAReadShowedWasCreatedAllTheSame) {
  ledger_.OnSeen(4, key_, Vv(1));
  EXPECT_EQ(ledger_.figures().created, 1u);
  EXPECT_EQ(Violations(), 1u);
}

TEST_F(HintLedgerTest, I15AWipedDiskTakesItsHintsWithIt) {
  Keep(1);
  ledger_.OnWipe(4);
  EXPECT_EQ(Violations(), 0u);
  EXPECT_EQ(ledger_.figures().wiped, 1u);
}

}  // namespace monitor_test
}  // namespace henge::sim
