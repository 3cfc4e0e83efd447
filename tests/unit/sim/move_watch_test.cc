// The check of a run's moves reports each one that takes a partition to owners who may not have it yet.
#include "tests/sim/checkers/move_watch.h"

#include <gtest/gtest.h>

#include "core/model/ring/slot.h"
#include "core/model/versions/object_builder.h"
#include "membership/topology/lost_member.h"
#include "membership/topology/move_steps.h"

namespace henge::sim {
namespace move_watch_test {

class MoveWatchTest : public ::testing::Test {
 protected:
  MoveWatchTest() {
    std::vector<InitialMember> members;
    for (const std::string name : {"a", "b", "c", "d"}) members.push_back({name, name + ":1", name + ":2"});
    state_ = *MakeInitialState("moves", 3, std::move(members));
    target_ = Owners();
    for (MemberId id : state_.MemberIds()) {
      if (!IsListed(Owners(), id)) target_.back() = id;
    }
    for (int node = 1; node <= 4; ++node) {
      monitor_.LookAtDisk(node, [this, node](const RecordKey& key) { return monitor_.DurableAt(node, key.key); });
    }
    ObjectBuilder::Add(object_, {.dot = {{StoreId(9), Lifetime(1), 1}, 1}, .value = "v", .hlc = 1});
  }

  PreferenceList& Owners() { return state_.owners[key_.partition.value()]; }
  void Hold(MemberId member) {
    const int node = static_cast<int>(member.value());
    monitor_.OnCommit(node, key_.key, object_);
    monitor_.OnDurable(node, key_.key, object_.vv());
  }
  void Next(const std::function<void()>& change) {
    const Ring before(state_);
    state_.version = StateVersion(state_.version.value() + 1);
    change();
    watch_.OnVersion(before, Ring(state_));
  }
  void Plan() {
    Next([this] { state_.moves[key_.partition].others = target_; });
  }
  void Step() {
    Next([this] {
      PartitionLayout layout = LayoutOf(state_, key_.partition);
      TakeStep(&layout, state_.version);
      SetLayout(&state_, key_.partition, std::move(layout));
    });
  }
  void Abort() {
    Next([this] {
      PartitionLayout layout = LayoutOf(state_, key_.partition);
      EXPECT_TRUE(TurnBack(&layout, state_.version));
      SetLayout(&state_, key_.partition, std::move(layout));
    });
  }
  // Goes on until reads count from the new owner, which has a whole copy.
  void Switch() {
    Plan();
    for (int i = 0; i < 2; ++i) Step();
    Hold(target_.back());
    Step();
  }

  const RecordKey key_{PartitionOf("k"), BucketId(1), "k"};
  ClusterState state_;
  PreferenceList target_;
  Object object_;
  Monitor monitor_;
  MoveWatch watch_{monitor_, [this] { return std::vector<RecordKey>{key_}; }};
};

TEST_F(MoveWatchTest, I14ANewOwnerWithAWholeCopyIsFine) {
  Hold(Owners()[0]);
  Switch();
  for (int i = 0; i < 2; ++i) Step();
  EXPECT_TRUE(watch_.violations().empty());
  EXPECT_EQ(watch_.checked(), 1u);
  EXPECT_TRUE(state_.moves.empty());
  EXPECT_EQ(Owners(), target_);
}

TEST_F(MoveWatchTest, I14ANewOwnerThatLacksARecordIsSeen) {
  Hold(Owners()[0]);
  Plan();
  for (int i = 0; i < 3; ++i) Step();
  ASSERT_EQ(watch_.violations().size(), 1u);
  EXPECT_EQ(watch_.violations()[0].invariant, "I14");
}

TEST_F(MoveWatchTest, I14AnAbortMayBringBackAnOwnerThatMissedAWrite) {
  const PreferenceList former = Owners();
  Hold(former[0]);
  Hold(former[1]);
  Switch();
  Abort();
  EXPECT_EQ(Owners(), former);
  EXPECT_TRUE(watch_.violations().empty());
}

TEST_F(MoveWatchTest, I14AnAbortThatBringsBackAnOwnerWithoutItsCopyIsSeen) {
  const MemberId former = Owners().back();
  Hold(Owners()[0]);
  Hold(former);
  Switch();
  ClusterState settled = state_;
  settled.moves.clear();
  monitor_.OnErase(static_cast<int>(former.value()), key_, Ring(settled));
  Abort();
  ASSERT_EQ(watch_.violations().size(), 1u);
  EXPECT_EQ(watch_.violations()[0].invariant, "I14");
}

TEST_F(MoveWatchTest, I13OtherOwnersWithoutAMoveAreSeen) {
  Next([this] { Owners() = target_; });
  ASSERT_EQ(watch_.violations().size(), 1u);
  EXPECT_EQ(watch_.violations()[0].invariant, "I13");
}

// The former owners still have whole copies, and one more than the new ones that are left.
TEST_F(MoveWatchTest, I13TheLossOfANewOwnerMayGiveThePartitionBack) {
  const PreferenceList former = Owners();
  Hold(former[0]);
  Switch();
  ASSERT_EQ(Owners(), target_);
  Next([this] { state_ = *RemoveLost(state_.NameOf(target_.back()))(state_); });
  EXPECT_EQ(Owners(), former);
  EXPECT_TRUE(watch_.violations().empty());
}

}  // namespace move_watch_test
}  // namespace henge::sim
