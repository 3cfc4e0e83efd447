// A member dies while its partitions move, and starts again. It is a new owner in the middle of its copy (H34, P29), or
// a member in the middle of its leave (P19).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "membership/topology/topology_changes.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace interrupted_moves_test {

using std::chrono::seconds;
using ::testing::IsEmpty;

constexpr int kNodes = 5;
constexpr int kWitness = 2;  // a member that never dies
constexpr size_t kPartitions = 6;
constexpr int kKeys = 240;
constexpr int kLanes = 4;
constexpr int kWritesWhileAway = 40;
constexpr Duration kMoveMax = seconds(180);

// Partitions with many records each, which all move to one member, or away from it.
class MoverScene {
 public:
  explicit MoverScene(int mover)
      : scene_(SceneOptions{.nodes = kNodes, .anti_entropy = {.copy_lanes = kLanes, .copy_page_bytes = 1000}}),
        mover_(mover) {}

  Scene& scene() { return scene_; }
  RingPtr ring() { return scene_.node(kWitness).node().ring(); }

  // Has `change` decided, writes each key once, and commits the plan that follows from the change.
  void Begin(const StateChange& change) {
    const MemberId mover(static_cast<uint32_t>(mover_));
    ASSERT_TRUE(scene_.Change(kWitness, change).ok());
    const RingPtr before = ring();
    const absl::StatusOr<TopologyPlan> plan = PlanTopology(before->state());
    ASSERT_TRUE(plan.ok()) << plan.status();
    for (int t = 0; t < 1000 && tags_.size() < kPartitions; ++t) {
      const std::string tag = absl::StrCat("t", t);
      const PartitionId partition = PartitionOf(tag);
      const bool owns_later = IsListed(plan->owners[partition.value()], mover);
      if (before->IsOwner(partition, mover) != owns_later) tags_.push_back(tag);
    }
    ASSERT_EQ(tags_.size(), kPartitions);
    for (int i = 0; i < kKeys; ++i) ASSERT_NO_FATAL_FAILURE(Write());
    const absl::Status committed = scene_.Change(kWitness, CommitPlan(*PlanTopology(ring()->state()), false));
    ASSERT_TRUE(committed.ok()) << committed;
  }

  // Whether the first of the partitions is in this step of its move.
  bool IsIn(MoveStep step) {
    const RingPtr now = ring();
    const PartitionMove* move = now->MoveOf(PartitionOf(tags_[0]));
    return move != nullptr && move->step == step;
  }
  // The records that the present process of the mover has copied.
  int copied() { return static_cast<int>(scene_.node(mover_).EntropyFigures().repaired_here); }

  // Writes the next key by way of the next node that runs.
  void Write() {
    const int key = written_++ % kKeys;
    const std::string value = absl::StrCat("v", written_, std::string(60, 'x'));
    const ClientReply reply =
        scene_.Put(Via(), Name(key), value, {.context = contexts_[key], .strict = true, .patience = seconds(10)});
    ASSERT_TRUE(reply.status.ok()) << Name(key) << ": " << reply.status;
    values_[key] = value;
    contexts_[key] = reply.context;
  }

  // Whether the key shows its last value, if `node` is asked and reads from `quorum` owners.
  void Check(int node, int key, uint32_t quorum) {
    const ClientReply read = scene_.Get(node, Name(key), {.quorum = quorum, .patience = seconds(10)});
    EXPECT_EQ(read.values, std::vector<std::string>{values_[key]})
        << Name(key) << " at n" << node << ": " << read.status;
  }

  bool Settles() {
    return scene_.Until([this] { return scene_.Settled() && scene_.Hints() == 0; }, kMoveMax);
  }

  // Each owner alone shows the last value of each key, and nobody else has a record of it.
  void ExpectWhole() {
    const RingPtr now = ring();
    for (int key = 0; key < kKeys; ++key) {
      for (int node = 1; node <= kNodes; ++node) {
        if (!scene_.node(node).running()) continue;
        if (now->IsOwner(PartitionOf(Name(key)), MemberId(static_cast<uint32_t>(node)))) {
          Check(node, key, 1);
        } else {
          EXPECT_TRUE(scene_.Record(node, Name(key)).empty()) << Name(key) << " on n" << node;
        }
      }
    }
    EXPECT_THAT(scene_.Troubles(), IsEmpty());
  }

 private:
  std::string Name(int key) const { return absl::StrCat("{", tags_[static_cast<size_t>(key) % kPartitions], "}", key); }
  int Via() {
    do {
      via_ = via_ % kNodes + 1;
    } while (!scene_.node(via_).running());
    return via_;
  }

  Scene scene_;
  const int mover_;
  std::vector<std::string> tags_;  // of the keys, one for each partition
  std::vector<std::string> values_ = std::vector<std::string>(kKeys);
  std::vector<std::string> contexts_ = std::vector<std::string>(kKeys);
  int written_ = 0, via_ = 0;
};

class NewOwnerTest : public ::testing::TestWithParam<int> {};

TEST_P(NewOwnerTest, H34ANewOwnerThatDiesInTheMiddleOfItsCopyGoesOn) {
  MoverScene s(1);
  ASSERT_NO_FATAL_FAILURE(s.Begin(SetMember("n1", {.weight = 140})));
  ASSERT_TRUE(s.scene().Until([&] { return 100 * s.copied() >= GetParam() * kKeys; }, kMoveMax));
  const int before = s.copied();
  s.scene().node(1).PowerLoss();
  EXPECT_EQ(s.scene().Count("PowerLostWhileCopying", 1), 1);
  for (int i = 0; i < kWritesWhileAway; ++i) ASSERT_NO_FATAL_FAILURE(s.Write());
  s.scene().Start(1);
  ASSERT_TRUE(s.Settles());
  const int pages_under_way = kLanes * 10;  // records
  EXPECT_LE(s.copied(), kKeys - before + 2 * kWritesWhileAway + pages_under_way) << "it copied records again";
  EXPECT_EQ(PlanTopology(s.ring()->state())->copies, 0u) << "the move has not ended";
  s.ExpectWhole();
}

INSTANTIATE_TEST_SUITE_P(Percent, NewOwnerTest, ::testing::Values(25, 50, 75, 99));

class LeaverTest : public ::testing::TestWithParam<MoveStep> {};

// While it is down, nobody removes it: the others need its records. So it finds itself a member, and gives them away.
TEST_P(LeaverTest, P19AMemberThatDiesWhileItLeavesIsStillOneAndGoesOnLeaving) {
  MoverScene s(5);
  const MemberId leaver(5);
  ASSERT_NO_FATAL_FAILURE(s.Begin(LetLeave("n5")));
  ASSERT_TRUE(s.scene().Until([&] { return s.IsIn(GetParam()); }, kMoveMax));
  s.scene().node(5).Kill();
  for (int i = 0; i < kWritesWhileAway; ++i) ASSERT_NO_FATAL_FAILURE(s.Write());
  s.scene().Run(seconds(10));
  const RingPtr meanwhile = s.ring();
  ASSERT_NE(meanwhile->state().FindMember(leaver), nullptr);
  EXPECT_EQ(meanwhile->state().FindMember(leaver)->status, MemberStatus::kLeaving);
  EXPECT_TRUE(s.IsIn(GetParam())) << "this step waits for it";

  s.scene().Start(5);
  s.Check(5, 0, 2);
  const auto has_left = [&] {
    return s.ring()->state().FindMember(leaver) == nullptr && s.scene().node(5).node().door().given_up();
  };
  ASSERT_TRUE(s.scene().Until(has_left, kMoveMax));
  EXPECT_EQ(s.scene().Count("LeftCluster", 5), 1);
  s.scene().node(5).PowerLoss();
  ASSERT_TRUE(s.Settles());
  s.ExpectWhole();
}

INSTANTIATE_TEST_SUITE_P(Killed, LeaverTest, ::testing::Values(MoveStep::kCopying, MoveStep::kClosing),
                         [](const auto& info) {
                           return std::string(info.param == MoveStep::kCopying ? "WhileOthersCopy" : "WhileItGivesUp");
                         });

}  // namespace interrupted_moves_test
}  // namespace henge::sim
