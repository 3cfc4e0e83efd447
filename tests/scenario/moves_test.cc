// Partitions that move between whole nodes, under load and with failures (P25 to P28, H34, H35).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "membership/topology/topology_changes.h"
#include "tests/sim/cluster/scene.h"
#include "tests/sim/world.h"

namespace henge::sim {
namespace moves_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::IsEmpty;

constexpr int kNodes = 5;
constexpr int kKeys = 120;
constexpr Duration kMoveMax = seconds(180);

// Five nodes with data, of which one is about to get more. Each key has one writer, which reads before it writes.
class MoveScene {
 public:
  MoveScene() : scene_(SceneOptions{.nodes = kNodes}) {
    for (int k = 0; k < kKeys; ++k) Write(k);
  }

  Scene& scene() { return scene_; }
  const Ring& ring(int node = 1) { return *scene_.node(node).node().ring(); }
  bool moving() { return !ring().state().moves.empty(); }

  // Has `change` decided, then the moves that follow from it. The step of the moves is still kPlanned.
  void Begin(const StateChange& change) {
    ASSERT_TRUE(scene_.Change(1, change).ok());
    before_ = ring().state().owners;
    const absl::Status committed = scene_.Change(1, CommitPlan(*PlanTopology(ring().state()), false));
    ASSERT_TRUE(committed.ok()) << committed;
    ASSERT_TRUE(moving());
    planned_ = ring().state().moves;
  }

  // The keys from kKeys on share a partition that `member` alone gets by the next plan. Work() doesn't touch them.
  void PlaceFurtherKeys(MemberId member) {
    const ClusterState state = ring().state();
    const absl::StatusOr<TopologyPlan> plan = PlanTopology(state);
    ASSERT_TRUE(plan.ok()) << plan.status();
    for (int t = 0; t < 1000 && tag_.empty(); ++t) {
      const std::string tag = absl::StrCat("t", t);
      const size_t partition = PartitionOf(tag).value();
      PreferenceList gaining = plan->owners[partition];
      EraseIf(&gaining, [&](MemberId id) { return IsListed(state.owners[partition], id); });
      if (gaining == PreferenceList{member}) tag_ = tag;
    }
    ASSERT_FALSE(tag_.empty());
  }

  bool Has(int node, int key) { return scene_.Record(node, Name(key)) != Object(); }

  // Whether each partition that still moves has yet to be copied to `member`.
  bool MovesOnlyTo(MemberId member) {
    const ClusterState& state = ring().state();
    return std::all_of(state.moves.begin(), state.moves.end(), [&](const auto& one) {
      const auto& [partition, move] = one;
      return move.step < MoveStep::kSwitched && IsListed(move.others, member) &&
             !IsListed(state.owners[partition.value()], member);
    });
  }

  // Strictly reads and writes the next key, each by way of another node. Returns whether both succeeded.
  bool Work() {
    const int key = next_++ % kKeys;
    return Check(key) && Write(key);
  }

  bool Check(int key) {
    const ClientReply read = scene_.Get(Via(), Name(key), {.strict = true});
    if (!read.status.ok()) return Fail("read", key, read.status);
    EXPECT_EQ(read.values, std::vector<std::string>{values_[key]}) << Name(key);
    contexts_[key] = read.context;
    return read.values == std::vector<std::string>{values_[key]};
  }

  bool Write(int key) {
    const std::string value = absl::StrCat("v", ++written_);
    const ClientReply reply = scene_.Put(Via(), Name(key), value, {.context = contexts_[key], .strict = true});
    if (!reply.status.ok()) return Fail("write", key, reply.status);
    values_[key] = value;
    return true;
  }

  // Waits until the moves are at `step` or beyond, while clients work.
  void WorkUntil(MoveStep step) {
    const SimTime limit = scene_.scheduler().now() + kMoveMax;
    while (scene_.scheduler().now() < limit && moving() && Least() < step) ASSERT_TRUE(Work());
    ASSERT_LT(scene_.scheduler().now(), limit);
  }

  bool AllSettled() {
    for (int node = 1; node <= kNodes; ++node) {
      if (!scene_.node(node).running()) return false;
    }
    return scene_.Settled();
  }
  bool Settles() {
    return scene_.Until([this] { return AllSettled(); }, kMoveMax);
  }

  MoveProgress Progress() {
    std::optional<MoveProgress> progress;
    scene_.node(2).node().LookAtMoves([&progress](MoveProgress now) { progress = std::move(now); });
    EXPECT_TRUE(scene_.Until([&progress] { return progress.has_value(); }, seconds(5)));
    return progress.value_or(MoveProgress());
  }

  // Every key shows its last value, lies with the owners of now, and nowhere else.
  void ExpectWhole(const std::string& planned_alarm = "") {
    const int keys = static_cast<int>(values_.size());
    for (int key = 0; key < keys; ++key) {
      EXPECT_TRUE(Check(key));
      const std::string name = Name(key);
      for (int node = 1; node <= kNodes; ++node) {
        if (!scene_.node(node).running()) continue;
        const bool holds = ring().Holds(scene_.At(name).partition, MemberId(static_cast<uint32_t>(node)));
        EXPECT_EQ(scene_.Record(node, name) == Object(), !holds) << name << " on n" << node;
      }
    }
    EXPECT_EQ(scene_.Hints(), 0u);
    EXPECT_THAT(scene_.Troubles(planned_alarm), IsEmpty());
  }

  // How many of the partitions that were to move lie with their former owners, by `owners`.
  int BackWithFormer(const Assignment& owners) const {
    int count = 0;
    for (const auto& [partition, move] : planned_) {
      count += owners[partition.value()] == before_[partition.value()] ? 1 : 0;
    }
    return count;
  }

 private:
  std::string Name(int key) const { return absl::StrCat(key < kKeys ? "" : absl::StrCat("{", tag_, "}"), "key", key); }
  int Via() {
    do {
      via_ = via_ % kNodes + 1;
    } while (!scene_.node(via_).running());
    return via_;
  }
  bool Fail(const char* what, int key, const absl::Status& status) {
    ADD_FAILURE() << "the " << what << " of " << Name(key) << " failed: " << status;
    return false;
  }
  MoveStep Least() {
    MoveStep least = MoveStep::kClosing;
    for (const auto& [partition, move] : ring().state().moves) least = std::min(least, move.step);
    return least;
  }

  Scene scene_;
  std::map<int, std::string> values_, contexts_;
  Assignment before_;
  PartitionMoves planned_;
  std::string tag_;  // of the keys from kKeys on
  int next_ = 0, written_ = 0, via_ = 0;
};

TEST(MovesTest, H35NoRequestFailsAndNoWriteIsLostWhileDataMoves) {
  MoveScene s;
  s.Begin(SetMember("n1", {.weight = 140}));
  int requests = 0;
  while (s.moving() && requests < 5000) {
    ASSERT_TRUE(s.Work()) << "request " << requests;
    ++requests;
  }
  EXPECT_GT(requests, 100);
  ASSERT_TRUE(s.Settles());
  EXPECT_EQ(s.BackWithFormer(s.ring().state().owners), 0);
  EXPECT_EQ(PlanTopology(s.ring().state())->copies, 0u);
  s.ExpectWhole();
}

TEST(MovesTest, P25AMoveTurnsBackBeforeAndAfterTheSwitch) {
  for (MoveStep step : {MoveStep::kCopying, MoveStep::kSwitched}) {
    MoveScene s;
    s.Begin(SetMember("n1", {.weight = 130}));
    s.WorkUntil(step);
    ASSERT_TRUE(s.scene().Change(2, TurnMovesBack()).ok());
    // From now on each partition stays with the owners that it has, which are the former ones unless its move was
    // ending.
    const Assignment owners = s.ring(2).state().owners;
    EXPECT_GT(s.BackWithFormer(owners), 0);
    for (int i = 0; i < 50; ++i) ASSERT_TRUE(s.Work());
    ASSERT_TRUE(s.Settles());
    EXPECT_TRUE(s.ring().state().owners == owners);
    s.ExpectWhole();
  }
}

// The new owner loses power in the middle of its copy, and so does the member that drives the moves.
TEST(MovesTest, H34ANewOwnerThatDiesInTheMiddleEndsItsCopyLater) {
  MoveScene s;
  s.Begin(SetMember("n1", {.weight = 140}));
  s.WorkUntil(MoveStep::kCopying);
  s.scene().node(1).PowerLoss();
  s.scene().Run(seconds(8));
  s.scene().Start(1);
  ASSERT_TRUE(s.Settles());
  s.ExpectWhole();
}

// Without one of the old owners its partitions wait, and the others settle.
TEST(MovesTest, P26AnOldOwnerThatIsAwayHoldsUpItsOwnPartitionsOnly) {
  MoveScene s;
  s.Begin(SetMember("n1", {.weight = 140}));
  s.scene().node(3).PowerLoss();
  s.scene().Run(seconds(60));
  const ClusterState state = s.ring().state();
  ASSERT_FALSE(state.moves.empty());
  for (const auto& [partition, move] : state.moves) {
    const PreferenceList& owners = state.owners[partition.value()];
    const bool listed = std::find(owners.begin(), owners.end(), MemberId(3)) != owners.end() ||
                        std::find(move.others.begin(), move.others.end(), MemberId(3)) != move.others.end();
    ASSERT_TRUE(listed) << partition.value();
  }
  const MoveProgress progress = s.Progress();
  ASSERT_FALSE(progress.waits.empty());
  EXPECT_EQ(progress.waits[0].member, MemberId(3));
  EXPECT_EQ(progress.waits[0].what, MoveWait::kSilent);
  s.scene().Start(3);
  ASSERT_TRUE(s.Settles());
  s.ExpectWhole();
}

// n1 drives the moves, and doesn't reach n2. All others reach both.
TEST(MovesTest, H39ACutBetweenTwoMembersHoldsUpNoMoveOfOthers) {
  MoveScene s;
  s.scene().CutBoth(1, 2);
  s.Begin(SetMember("n5", {.weight = 140}));
  const auto only_theirs_are_left = [&s] {
    const ClusterState& state = s.ring().state();
    return std::all_of(state.moves.begin(), state.moves.end(), [&state](const auto& one) {
      const auto& [partition, move] = one;
      const PreferenceList& owners = state.owners[partition.value()];
      const auto holds = [&owners, &others = move.others](uint32_t id) {
        return IsListed(owners, MemberId(id)) || IsListed(others, MemberId(id));
      };
      return holds(1) && holds(2);
    });
  };
  for (int i = 0; i < 180 && !only_theirs_are_left(); ++i) s.scene().Run(seconds(1));
  EXPECT_TRUE(only_theirs_are_left());
  s.scene().Heal();
  ASSERT_TRUE(s.Settles());
  s.ExpectWhole();
}

// Two members get data, and the disk of one fills up when it has a part of it. Its own moves wait, the others end, and
// clients notice nothing. An abort gives the space back.
TEST(MovesTest, P37ATargetThatFillsUpHoldsUpItsOwnMovesOnlyAndTurnsBack) {
  constexpr int kCopied = kKeys, kMissed = kKeys + 1;              // keys in one partition
  constexpr uint64_t kFreeBytes = kSimFreeBytesForWrites * 3 / 2;  // enough for clients, too little for copies
  MoveScene s;
  SimNode& full = s.scene().node(1);
  const StateChange heavier = SetMember("n2", {.weight = 140});
  ASSERT_TRUE(s.scene().Change(1, SetMember("n1", {.weight = 140})).ok());
  ASSERT_TRUE(s.scene().Change(1, heavier).ok());
  s.PlaceFurtherKeys(MemberId(1));
  s.Begin(heavier);
  // During the pause both lists take writes, and nothing is copied. The disk has room for the first key only.
  s.WorkUntil(MoveStep::kOpening);
  ASSERT_TRUE(s.scene().Change(2, PauseMoves(true)).ok());
  ASSERT_TRUE(s.Write(kCopied));
  full.LeaveFree(kSimFreeBytesForWrites / 2);
  s.scene().Run(seconds(2));  // it looks at its disk twice a second
  ASSERT_TRUE(s.Write(kMissed));
  full.LeaveFree(kFreeBytes);
  s.scene().Run(seconds(2));
  ASSERT_TRUE(s.scene().Change(2, PauseMoves(false)).ok());
  for (int i = 0; i < 400 && !s.MovesOnlyTo(MemberId(1)); ++i) {
    // Each time anew, because the store frees and takes space by itself.
    full.LeaveFree(kFreeBytes);
    ASSERT_TRUE(s.Work());
    s.scene().Run(milliseconds(300));
  }
  ASSERT_TRUE(s.moving());
  EXPECT_TRUE(s.MovesOnlyTo(MemberId(1)));
  EXPECT_TRUE(s.Has(1, kCopied));
  EXPECT_FALSE(s.Has(1, kMissed));
  const MoveProgress progress = s.Progress();
  const auto no_room = [](const MoveProgress::Wait& wait) {
    return wait.member == MemberId(1) && wait.what == MoveWait::kNoRoom;
  };
  EXPECT_TRUE(std::any_of(progress.waits.begin(), progress.waits.end(), no_room));

  ASSERT_TRUE(s.scene().Change(2, TurnMovesBack()).ok());
  for (int i = 0; i < 200 && !s.AllSettled(); ++i) {
    full.LeaveFree(kFreeBytes);
    s.scene().Run(milliseconds(300));
  }
  ASSERT_TRUE(s.AllSettled()) << "an abort needs no space";
  EXPECT_FALSE(s.Has(1, kCopied));
  full.LeaveFree(kSimDiskBytes);
  s.ExpectWhole(/*planned_alarm=*/"DiskClassChanged");
}

TEST(MovesTest, APausedMoveGoesOnWhereItWas) {
  MoveScene s;
  s.Begin(SetMember("n1", {.weight = 140}));
  s.WorkUntil(MoveStep::kOpening);
  ASSERT_TRUE(s.scene().Change(2, PauseMoves(true)).ok());
  s.scene().Run(seconds(2));
  const PartitionMoves paused = s.ring().state().moves;
  for (int i = 0; i < 50; ++i) ASSERT_TRUE(s.Work());
  s.scene().Run(seconds(20));
  EXPECT_FALSE(paused.empty());
  EXPECT_TRUE(s.ring().state().moves == paused);
  const MoveProgress progress = s.Progress();
  EXPECT_LT(progress.copies_left, progress.copies) << "most partitions are empty, so nothing has to come";
  ASSERT_TRUE(s.scene().Change(3, PauseMoves(false)).ok());
  ASSERT_TRUE(s.Settles());
  s.ExpectWhole();
}

TEST(MovesTest, P19AMemberThatLeavesGivesAllAwayAndIsForgotten) {
  MoveScene s;
  s.Begin(LetLeave("n5"));
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(s.Work());
  const auto forgotten = [&s] {
    for (int node = 1; node <= 4; ++node) {
      if (s.ring(node).state().members.size() != 4) return false;
    }
    return s.scene().Count("LeftCluster", 5) == 1;
  };
  ASSERT_TRUE(s.scene().Until(forgotten, kMoveMax));
  EXPECT_EQ(s.scene().Count("ForeignStateRefused"), 0) << "the refusal by which it learns that is no trouble";
  const ClientReply refused = s.scene().Get(5, "key1");
  EXPECT_TRUE(absl::IsUnavailable(refused.status)) << refused.status;
  s.scene().node(5).PowerLoss();
  for (int i = 0; i < kKeys; ++i) ASSERT_TRUE(s.Work());
  s.ExpectWhole();
}

// Random runs: operators change the topology among all other faults, and every checker judges the result.
TEST(MovesTest, RandomRunsWithMovesKeepEveryPromise) {
  uint64_t committed = 0, turned_back = 0, left = 0, checked = 0;
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    const RunResult result =
        RunWorld(WorldOptions::FromSeed(seed, seed % 6 == 0 ? Profile::kHotKeys : Profile::kChurn));
    std::string text = absl::StrCat("seed ", seed);
    for (const Violation& v : result.violations) absl::StrAppend(&text, "\n  ", v.invariant, ": ", v.what);
    EXPECT_TRUE(result.violations.empty()) << text;
    committed += result.moves_committed, turned_back += result.moves_turned_back;
    left += result.members_left, checked += result.copies_checked;
  }
  EXPECT_GT(committed, 5u);
  EXPECT_GT(turned_back, 0u);
  EXPECT_GT(left, 0u);
  EXPECT_GT(checked, 0u);
}

}  // namespace moves_test
}  // namespace henge::sim
