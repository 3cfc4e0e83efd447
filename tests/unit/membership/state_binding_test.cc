// The binding of members to their stores (P31).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/unit/membership/state_rig.h"

namespace henge::state_test {
namespace state_binding_test {

using std::chrono::seconds;
using ::testing::HasSubstr;

bool IsBound(const ClusterState& state) {
  return std::none_of(state.members.begin(), state.members.end(), [](const Member& m) { return m.store == StoreId(); });
}

TEST(StateBindingTest, P31VersionTwoBindsAllAsSoonAsAllHaveMet) {
  StateRig rig(3);
  rig.StartAll();
  rig.Pass(seconds(1));
  for (int i = 1; i <= 3; ++i) {
    EXPECT_EQ(rig.state(i).version, StateVersion(2));
    EXPECT_EQ(rig.state(i).FindMember(MemberId(static_cast<uint32_t>(i)))->store, rig.engine(i).store_id());
    EXPECT_TRUE(IsBound(rig.state(i)));
  }
}

TEST(StateBindingTest, P31NothingIsDecidedBeforeAllHaveMet) {
  StateRig rig(3);
  rig.Start(1);
  rig.Start(2);
  const absl::Status refused = rig.Change(1, Create("a")).status();
  EXPECT_EQ(refused.code(), absl::StatusCode::kUnavailable);
  EXPECT_THAT(std::string(refused.message()), HasSubstr("have not all met"));
  EXPECT_EQ(rig.state(1).version, StateVersion(1));
  rig.Start(3);
  rig.Pass(seconds(10));
  EXPECT_TRUE(rig.Change(1, Create("a")).ok());
}

TEST(StateBindingTest, P31AnotherMemberBindsIfTheFirstOneDoesNot) {
  StateRig rig(3);
  rig.Start(1, /*begin=*/false);
  rig.Start(2);
  rig.Start(3);
  rig.Pass(std::chrono::milliseconds(500));
  EXPECT_EQ(rig.state(3).version, StateVersion(1)) << "the first member has a moment to bind";
  rig.Pass(seconds(10));
  EXPECT_EQ(rig.state(3).version, StateVersion(2));
}

// An operator says that a member never starts (P31). The others are bound without it. If it starts after all, it is
// bound then.
class BootstrapTest : public ::testing::Test {
 protected:
  absl::StatusOr<StateVersion> Without(int at, const std::vector<std::string>& names) {
    absl::StatusOr<StateVersion> result = absl::InternalError("no end");
    rig_.keeper(at).BindWithout(names, seconds(5),
                                [&result](absl::StatusOr<StateVersion> v) { result = std::move(v); });
    rig_.Pass(seconds(6));
    return result;
  }

  StateRig rig_{3};
};

TEST_F(BootstrapTest, P31TheOthersAreBoundAndWhoStartsLaterIsBoundThen) {
  rig_.Start(1);
  rig_.Start(2);
  rig_.Pass(seconds(5));
  const auto version = Without(1, {"n3"});
  ASSERT_TRUE(version.ok()) << version.status();
  EXPECT_EQ(*version, StateVersion(2));
  EXPECT_EQ(rig_.state(2).FindMember(MemberId(3))->store, StoreId());
  EXPECT_EQ(rig_.state(2).FindMember(MemberId(1))->store, rig_.engine(1).store_id());
  ASSERT_TRUE(rig_.Change(2, Create("a")).ok());
  EXPECT_EQ(Without(1, {"n3"}).status().code(), absl::StatusCode::kFailedPrecondition) << "all are bound already";
  rig_.Start(3);
  rig_.Pass(seconds(10));
  EXPECT_EQ(rig_.state(1).FindMember(MemberId(3))->store, rig_.engine(3).store_id());
  rig_.Cut(1);
  EXPECT_TRUE(rig_.Change(3, Create("b")).ok()) << "n3's vote counts now";
}

TEST_F(BootstrapTest, P31TwoThatLeaveOutEachOtherNeverBothDecide) {
  // n2 takes part in both attempts. The second one decides the state that n2 accepted for the first.
  rig_.Start(1);
  rig_.Start(2);
  rig_.Pass(seconds(5));
  auto first = std::make_shared<absl::StatusOr<StateVersion>>(absl::InternalError("no end"));
  rig_.keeper(1).BindWithout({"n3"}, seconds(20), [first](absl::StatusOr<StateVersion> v) { *first = std::move(v); });
  rig_.Cut(1);
  rig_.Start(3);
  rig_.Pass(seconds(5));
  const auto second = Without(3, {"n1"});
  rig_.Mend(1);
  rig_.Pass(seconds(30));
  for (int i = 1; i <= 3; ++i) {
    EXPECT_EQ(rig_.keeper(i).ring()->digest(), rig_.keeper(1).ring()->digest()) << i;
    EXPECT_FALSE(rig_.keeper(i).contradicted());
    EXPECT_TRUE(IsBound(rig_.state(i))) << "the member that was left out is bound later";
  }
  EXPECT_TRUE(first->ok() || second.ok());
}

TEST_F(BootstrapTest, P31IsRefusedWhereItWouldNotBeSound) {
  rig_.Start(1);
  rig_.Pass(seconds(3));
  EXPECT_EQ(Without(1, {}).status().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(Without(1, {"n9"}).status().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(Without(1, {"n1"}).status().code(), absl::StatusCode::kInvalidArgument) << "n1 has started";
  EXPECT_THAT(std::string(Without(1, {"n2", "n3"}).status().message()), HasSubstr("no majority"));
  const absl::Status missing = Without(1, {"n3"}).status();
  EXPECT_EQ(missing.code(), absl::StatusCode::kUnavailable);
  EXPECT_THAT(std::string(missing.message()), HasSubstr("n2 has not answered"));
  rig_.Start(3, /*begin=*/false);
  rig_.Pass(seconds(5));
  const absl::Status started = Without(1, {"n3"}).status();
  EXPECT_EQ(started.code(), absl::StatusCode::kFailedPrecondition) << started;
  EXPECT_THAT(std::string(started.message()), HasSubstr("n3 has started"));
  EXPECT_EQ(rig_.state(1).version, StateVersion(1));
}

class WipedMemberTest : public ::testing::Test {
 protected:
  WipedMemberTest() {
    rig_.StartAll();
    rig_.Pass(seconds(3));
    EXPECT_TRUE(rig_.Change(1, Create("a")).ok());
    rig_.Stop(3);
    rig_.Wipe(3);
  }
  StoreId Bound(int at) { return rig_.state(at).FindMember(MemberId(3))->store; }

  StateRig rig_{3};
};

TEST_F(WipedMemberTest, P31IsBoundAnewByTheOthersOnceItIsReady) {
  const StoreId old = Bound(1);
  Closure ready;
  rig_.on_rebound = [&ready](Closure go) { ready = std::move(go); };
  rig_.Start(3);
  rig_.Pass(seconds(5));
  EXPECT_EQ(rig_.state(3).version, StateVersion(3)) << "any newer state wins over the configuration";
  ASSERT_TRUE(ready != nullptr) << "n3 was told that it lost its data";
  EXPECT_EQ(Bound(1), old) << "n3 is not bound before it has noted the loss";
  ready();
  rig_.Pass(seconds(5));
  EXPECT_EQ(Bound(1), rig_.engine(3).store_id());
  EXPECT_EQ(Bound(3), rig_.engine(3).store_id());
  rig_.Cut(1);
  EXPECT_TRUE(rig_.Change(2, Create("b")).ok()) << "n3's vote counts now";
}

TEST_F(WipedMemberTest, P31ItsVoteCountsForNothingBefore) {
  rig_.on_rebound = [](const Closure&) {};  // never ready
  rig_.Start(3);
  rig_.Pass(seconds(5));
  rig_.Cut(2);
  const absl::Status refused = rig_.Change(1, Create("b")).status();
  EXPECT_EQ(refused.code(), absl::StatusCode::kUnavailable);
  EXPECT_THAT(std::string(refused.message()), HasSubstr("n3 (its disk is not the one that the cluster knows"));
  rig_.Mend(2);
  EXPECT_TRUE(rig_.Change(3, Create("b")).ok()) << "n3 may still propose changes";
}

TEST_F(WipedMemberTest, P31TheOldDiskVotesNoMoreWhenItComesBack) {
  rig_.Start(3);
  rig_.Pass(seconds(5));
  const StoreId bound = Bound(1);
  ASSERT_EQ(bound, rig_.engine(3).store_id());
  rig_.Stop(3);
  rig_.Wipe(3);  // any other store than the bound one
  rig_.on_rebound = [](const Closure&) {};
  rig_.Start(3);
  rig_.Cut(2);
  EXPECT_EQ(rig_.Change(1, Create("b")).status().code(), absl::StatusCode::kUnavailable);
}

TEST(MovedMemberTest, TheOthersLearnItsNewAddress) {
  StateRig rig(3);
  rig.StartAll();
  rig.Pass(seconds(3));
  rig.Stop(2);
  rig.peer_addresses[2] = "elsewhere:7401";
  rig.Start(2);
  rig.Pass(seconds(5));
  for (int i = 1; i <= 3; ++i) EXPECT_EQ(rig.state(i).FindMember(MemberId(2))->peer_address, "elsewhere:7401");
  const StateVersion version = rig.state(1).version;
  rig.Pass(seconds(30));
  EXPECT_EQ(rig.state(1).version, version) << "it is told once";
}

// Member 3 gets another address, which only member 1 helps to decide. Then member 1 is gone.
class MissedMoveTest : public ::testing::Test {
 protected:
  void SetUp() override {
    rig_.StartAll();
    rig_.Pass(seconds(3));
    // Member 2 asks nobody by itself, so it doesn't hear of the move from member 1.
    rig_.Stop(2);
    rig_.Start(2, /*begin=*/false);
    rig_.Stop(3);
    rig_.peer_addresses[3] = "elsewhere:7401";
    rig_.lose = [this](int from, int to, ControlKind, const StateCall& call) {
      if (to == 3 && !KnowsTheAddress(from)) return true;
      if (to != 2) return false;
      if (call.ask == StateAsk::kLearn) ++states_sent_;
      if (call.ask == StateAsk::kFetch) return !answers_fetches_;
      return misses_changes_;
    };
  }

  void Move() {
    rig_.Start(3);
    rig_.Pass(seconds(5));
    rig_.Stop(1);
    ASSERT_TRUE(KnowsTheAddress(3));
    ASSERT_FALSE(KnowsTheAddress(2));
    misses_changes_ = false;
  }

  bool KnowsTheAddress(int i) { return rig_.state(i).FindMember(MemberId(3))->peer_address == "elsewhere:7401"; }

  void Gossip(int from, int to) {
    const RingPtr ring = rig_.keeper(from).ring();
    rig_.keeper(to).OnPeerState(MemberId(static_cast<uint32_t>(from)), ring->version(), ring->digest());
    rig_.Pass(std::chrono::milliseconds(1));
  }

  StateRig rig_{3};
  bool misses_changes_ = true;
  bool answers_fetches_ = false;
  int states_sent_ = 0;
};

TEST_F(MissedMoveTest, TheMemberTellsAPeerAtTheirFirstContact) {
  ASSERT_NO_FATAL_FAILURE(Move());
  answers_fetches_ = true;
  rig_.Pass(seconds(3));
  EXPECT_TRUE(KnowsTheAddress(2));
}

TEST_F(MissedMoveTest, TheMemberTellsAPeerWhoseGossipIsOlder) {
  ASSERT_NO_FATAL_FAILURE(Move());
  Gossip(2, 3);
  EXPECT_TRUE(KnowsTheAddress(2));
}

TEST_F(MissedMoveTest, TheMemberTellsAPeerAfterItsOwnRestart) {
  ASSERT_NO_FATAL_FAILURE(Move());
  rig_.Stop(3);
  rig_.Start(3);
  Gossip(2, 3);
  EXPECT_TRUE(KnowsTheAddress(2));
}

TEST_F(MissedMoveTest, APeerThatKnowsTheAddressFetchesLaterStatesItself) {
  misses_changes_ = false;
  rig_.Start(3);
  rig_.Pass(seconds(5));
  misses_changes_ = true;
  ASSERT_TRUE(rig_.Change(3, Create("a")).ok());
  ASSERT_LT(rig_.state(2).version, rig_.state(3).version);
  states_sent_ = 0;
  Gossip(2, 3);
  EXPECT_EQ(states_sent_, 0);
  Gossip(3, 2);
  EXPECT_EQ(rig_.state(2).version, rig_.state(3).version);
}

// Two processes on copies of one disk could vote for two states, and each could have its own address listed in turn.
TEST(MovedMemberTest, P7OneOfTwoProcessesNeitherVotesNorProposes) {
  StateRig rig(3);
  rig.StartAll();
  rig.Pass(seconds(3));
  rig.Stop(1);
  rig.peer_addresses[1] = "copy:7401";
  rig.doubled = {1};
  rig.Start(1);
  rig.Pass(seconds(5));
  EXPECT_EQ(rig.state(2).FindMember(MemberId(1))->peer_address, rig.initial().FindMember(MemberId(1))->peer_address);
  EXPECT_TRUE(rig.Change(2, Create("a")).ok()) << "the others are a majority";
  rig.Cut(3);
  const absl::Status refused = rig.Change(2, Create("b")).status();
  EXPECT_THAT(std::string(refused.message()), HasSubstr("another process"));
  rig.doubled.clear();
  EXPECT_TRUE(rig.Change(2, Create("b")).ok());
}

}  // namespace state_binding_test
}  // namespace henge::state_test
