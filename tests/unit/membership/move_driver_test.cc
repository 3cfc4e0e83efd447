// How often the moves of partitions change the cluster state (MoveDriver).
#include "membership/topology/move_driver.h"

#include <gtest/gtest.h>

#include <memory>
#include <utility>

#include "tests/unit/coordinator/fakes.h"
#include "tests/unit/membership/topology_states.h"

namespace henge {
namespace move_driver_test {

using std::chrono::seconds;

constexpr size_t kMoves = 100;

// A single member, which completes one partition after the other.
class MoveDriverTest : public ::testing::Test {
 protected:
  MoveDriverTest() {
    for (uint16_t p = 0; p < kMoves; ++p) {
      state_.moves[PartitionId(p)] = {.step = MoveStep::kCopying, .others = {MemberId(1)}};
    }
    MoveDriverHooks hooks;
    hooks.report = [this] {
      ++looks_;
      return Report();
    };
    hooks.is_alive = [](MemberId) { return true; };
    hooks.propose = [this](const StateChange& change, Duration, StateProposer::Done done) {
      absl::StatusOr<ClusterState> next = topology_test::After(state_, change);
      if (!next.ok()) return done(next.status());
      ++changes_;
      state_ = *std::move(next);
      driver_->UpdateRing(std::make_shared<const Ring>(state_));
      done(state_.version);
    };
    const auto ring = std::make_shared<const Ring>(state_);
    driver_ = std::make_unique<MoveDriver>(MoveDriverOptions(), MemberId(1),
                                           ShardEnvironment{clock_, loop_, random_, transport_, tracer_}, ring,
                                           std::move(hooks));
    driver_->UpdateRing(ring);
  }

  MoveReport Report() const {
    MoveReport report{.settled = state_.version};
    for (auto p = static_cast<size_t>((clock_.now - begun_) / copy_time_); p < kMoves; ++p) report.partial.set(p);
    return report;
  }

  coordinator_test::ManualClock clock_;
  coordinator_test::ManualLoop loop_{clock_};
  coordinator_test::CountingRandom random_;
  coordinator_test::FakeTransport transport_{loop_};
  coordinator_test::RecordingTracer tracer_;
  const MonotonicTime begun_ = clock_.now;
  Duration copy_time_ = seconds(1);
  ClusterState state_ = topology_test::Cluster(1);
  int changes_ = 0;
  int looks_ = 0;
  std::unique_ptr<MoveDriver> driver_;
};

// Clients wait while a node takes over a new state, and copies are slow while clients send requests.
TEST_F(MoveDriverTest, AFewReadyMovesWaitForOthers) {
  copy_time_ = seconds(5);
  loop_.Pass(seconds(80));
  EXPECT_LT(state_.moves.size(), kMoves) << "some have ended";
  EXPECT_LE(changes_, 4);
}

TEST_F(MoveDriverTest, AFifthOfTheMovesWaitsLess) {
  copy_time_ = std::chrono::milliseconds(250);
  loop_.Pass(seconds(4));
  EXPECT_EQ(changes_, 0);
  loop_.Pass(seconds(4));
  EXPECT_EQ(changes_, 1);
}

// Otherwise each member that stands in would add changes of its own.
TEST_F(MoveDriverTest, TheStepsOfAnotherMemberCountAsTheLastOnes) {
  copy_time_ = seconds(5);
  loop_.Pass(seconds(18));
  state_ = *topology_test::After(state_, TakeSteps({{PartitionId(0), state_.epochs[0], MoveStep::kCopying}}));
  driver_->UpdateRing(std::make_shared<const Ring>(state_));
  loop_.Pass(seconds(18));
  EXPECT_EQ(changes_, 0);
}

TEST_F(MoveDriverTest, ItAsksLessOftenWhileNothingGetsReady) {
  copy_time_ = std::chrono::hours(1);
  loop_.Pass(seconds(2));
  EXPECT_GE(looks_, 4);
  loop_.Pass(seconds(58));
  looks_ = 0;
  loop_.Pass(seconds(60));
  EXPECT_GE(looks_, 15);
  EXPECT_LE(looks_, 20);
}

TEST_F(MoveDriverTest, MovesWaitUntilTwoThirdsAreReady) {
  loop_.PauseFor(seconds(60));
  ASSERT_EQ(changes_, 1);
  loop_.Pass(seconds(4));
  EXPECT_EQ(changes_, 1);
}

TEST_F(MoveDriverTest, ReadyMovesGoOnAtOnceIfFewOthersAreLeft) {
  loop_.PauseFor(seconds(kMoves));
  loop_.Pass(seconds(4));
  EXPECT_TRUE(state_.moves.empty());
}

}  // namespace move_driver_test
}  // namespace henge
