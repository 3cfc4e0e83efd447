// Requests for a partition that moves from the members 1, 2 and 3 to 1, 2 and 4 (P25, P27).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/coordinator/fakes.h"

namespace henge::coordinator_test {
namespace moving_test {

using testing::ElementsAre;
using testing::HasSubstr;

class MovingTest : public testing::Test {
 protected:
  MovingTest() : rig_(4) { Take(MoveStep::kCopying); }

  void Take(MoveStep step, Closure settled = {}) {
    ClusterState state = rig_.ring->state();
    const PartitionId partition = PartitionOf("k");
    const PreferenceList old_list = {MemberId(1), MemberId(2), MemberId(3)};
    const PreferenceList new_list = {MemberId(1), MemberId(2), MemberId(4)};
    const bool switched = step >= MoveStep::kSwitched;
    state.owners[partition.value()] = switched ? new_list : old_list;
    state.moves[partition] = {.step = step, .others = switched ? old_list : new_list};
    rig_.ring = std::make_shared<const Ring>(std::move(state));
    rig_.coordinator->UpdateRing(rig_.ring, std::move(settled));
  }

  // Another key that this node owns.
  std::string OwnKey() const {
    std::string key = "a";
    while (!rig_.ring->IsOwner(PartitionOf(key), MemberId(1))) key += "a";
    return key;
  }

  Rig rig_;
};

TEST_F(MovingTest, P27AWriteNeedsItsQuorumInBothLists) {
  auto reply = rig_.Send(Put("v"));
  EXPECT_EQ(rig_.transport.CountTo<MergeRequest>(MemberId(4)), 1) << "the new member takes each write";
  rig_.Ack(3);
  EXPECT_FALSE(reply->has_value()) << "of the new list only this node holds it";
  rig_.Ack(4);
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok()) << (*reply)->status;
  EXPECT_EQ((*reply)->facts.primaries, 2u) << "targets are counted apart";
}

TEST_F(MovingTest, P27TheErrorTellsTheCopiesOfBothLists) {
  ClientRequest put = Put("v");
  put.budget = std::chrono::seconds(1);
  auto reply = rig_.Send(put);
  rig_.Ack(3);
  rig_.loop.Pass(std::chrono::seconds(1));
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT(std::string((*reply)->status.message()),
              HasSubstr("2 of 2 needed copies are durable among the owners, and 1 of 2 among those that"));
}

TEST_F(MovingTest, P27AMemberOfBothListsCountsInBoth) {
  auto reply = rig_.Send(Put("v"));
  rig_.Ack(2);
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->status.ok());
}

TEST_F(MovingTest, P27AStrictReadLeavesWhatItShowsInBothLists) {
  rig_.local.records["k"] = MakeObject({{.store = 9, .counter = 1, .value = "new"}});
  rig_.HoldDead({2});
  auto reply = rig_.Send(With(Get(), 2, QuorumMode::kStrict));
  ASSERT_EQ(rig_.ReadPeer(), 3u) << "reads don't count at the new member";
  rig_.AnswerRead(3, Same());
  EXPECT_FALSE(reply->has_value()) << "of the new list only this node holds it";
  rig_.Ack(4);
  ASSERT_TRUE(reply->has_value());
  EXPECT_THAT((*reply)->values, ElementsAre("new"));
}

TEST_F(MovingTest, P25AStepIsSettledOnceTheRequestsBeforeItHaveEnded) {
  std::vector<int> settled;
  auto first = rig_.Send(Put("v"));
  Take(MoveStep::kSwitched, [&settled] { settled.push_back(1); });
  EXPECT_THAT(settled, ElementsAre());
  auto second = rig_.Send(Put("w"));
  Take(MoveStep::kClosing, [&settled] { settled.push_back(2); });
  rig_.Ack(2);
  rig_.Ack(2);
  ASSERT_TRUE(first->has_value());
  ASSERT_TRUE(second->has_value());
  EXPECT_THAT(settled, ElementsAre(1, 2));
  Take(MoveStep::kClosing, [&settled] { settled.push_back(3); });
  EXPECT_THAT(settled, ElementsAre(1, 2, 3)) << "nothing was under way";
}

// The second request ends first, and yet its ring is not settled before the one before it.
TEST_F(MovingTest, P25StepsSettleInTheirOrder) {
  std::vector<int> settled;
  rig_.local.hold_commits = true;
  auto first = rig_.Send(With(Put("v"), 3));
  Take(MoveStep::kCopying, [&settled] { settled.push_back(1); });
  rig_.local.hold_commits = false;
  auto second = rig_.Send(With(Put("w", OwnKey()), 1));
  EXPECT_TRUE(second->has_value());
  Take(MoveStep::kCopying, [&settled] { settled.push_back(2); });
  EXPECT_THAT(settled, ElementsAre());
  rig_.coordinator.reset();
  EXPECT_THAT(settled, ElementsAre()) << "not after its end";
}

}  // namespace moving_test
}  // namespace henge::coordinator_test
