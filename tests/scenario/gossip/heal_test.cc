// Two healthy nodes that reach each other never declare each other dead, whatever happens to the other nodes (P60).
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/time.h"
#include "core/runtime/xoshiro.h"
#include "membership/model/gossip/liveness.h"
#include "membership/model/gossip/swim.h"
#include "membership/model/gossip/swim_message.h"
#include "tests/sim/gossip/gossip_cluster.h"

namespace henge::sim {
namespace heal_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

enum class Fault : uint8_t { kCut, kCutOutbound, kCutInbound, kFreeze, kRestart, kCutAndRestart };

// A cluster whose first `victims` nodes suffer a fault repeatedly. The faults vary in length, so that one ends in each
// phase between a node's first missed ping and its being declared dead.
class Trial {
 public:
  Trial(GossipOptions options, int victims)
      : cluster_(options), nodes_(options.nodes), victims_(victims), random_(options.seed) {
    cluster_.RunFor(seconds(5));
  }

  GossipCluster& cluster() { return cluster_; }

  // Returns the number of wrong verdicts: a node declared another dead, although the fault neither hit that node nor
  // separated the two.
  int Run(Fault fault, int rounds) {
    int wrong = 0;
    for (int round = 0; round < rounds; ++round) {
      cluster_.ClearSeen();
      Suffer(fault, milliseconds(1000 + random_.Below(40000)));
      EXPECT_TRUE(cluster_.RunUntil([this] { return cluster_.AllAlive(); }, seconds(60)).has_value());
      cluster_.RunFor(SuspicionSettings().max + seconds(1));
      wrong += static_cast<int>(std::ranges::count_if(cluster_.seen(), [&](const GossipCluster::Seen& seen) {
        return seen.event.kind == SwimEventKind::kDead &&
               AlwaysReached(fault, seen.node, GossipCluster::Index(seen.event.member));
      }));
    }
    return wrong;
  }

 private:
  bool IsVictim(int node) const { return node < victims_; }

  bool AlwaysReached(Fault fault, int node, int other) const {
    if (fault == Fault::kFreeze) return !IsVictim(node) && !IsVictim(other);
    // A restarted node, too, must not believe reports that a healthy node is dead.
    if (fault == Fault::kRestart) return !IsVictim(other);
    return IsVictim(node) == IsVictim(other);
  }

  void Suffer(Fault fault, Duration length) {
    for (int node = 0; node < victims_; ++node) {
      if (fault == Fault::kFreeze) cluster_.Freeze(node, length);
      if (fault == Fault::kRestart) cluster_.Crash(node);
    }
    if (fault != Fault::kFreeze && fault != Fault::kRestart) {
      cluster_.SetCut([this, fault](int from, int to) {
        return IsVictim(from) != IsVictim(to) && fault != (IsVictim(from) ? Fault::kCutInbound : Fault::kCutOutbound);
      });
    }
    cluster_.RunFor(length);
    cluster_.SetCut(nullptr);
    for (int node = 0; node < victims_; ++node) {
      if (fault == Fault::kRestart) Restart(node);
    }
    // The restarted node fetches its peers' whole membership tables just when those tables list the most healthy nodes
    // as dead.
    if (fault == Fault::kCutAndRestart) Restart(nodes_ - 1);
  }

  void Restart(int node) { cluster_.Restart(node, absl::StrCat("10.0.0.", node, ":7401")); }

  GossipCluster cluster_;
  const int nodes_;
  const int victims_;
  Xoshiro random_;
};

struct Shape {
  int nodes;
  int victims;
  int rounds;
};
constexpr Shape kShapes[] = {{3, 1, 60}, {5, 1, 40}, {5, 2, 40}, {10, 1, 20}, {10, 4, 20}, {40, 15, 2}};

class HealTest : public testing::TestWithParam<Fault> {};

TEST_P(HealTest, P60_NodesThatReachEachOtherNeverHoldEachOtherDead) {
  for (const Shape& shape : kShapes) {
    Trial trial({.nodes = shape.nodes, .seed = 1}, shape.victims);
    EXPECT_EQ(trial.Run(GetParam(), shape.rounds), 0) << shape.victims << " of " << shape.nodes << " nodes";
  }
}

std::string NameOfFault(const testing::TestParamInfo<Fault>& info) {
  const std::vector<std::string> names = {"Cut", "CutOutbound", "CutInbound", "Freeze", "Restart", "CutAndRestart"};
  return names[static_cast<size_t>(info.param)];
}

INSTANTIATE_TEST_SUITE_P(Faults, HealTest,
                         testing::Values(Fault::kCut, Fault::kCutOutbound, Fault::kCutInbound, Fault::kFreeze,
                                         Fault::kRestart, Fault::kCutAndRestart),
                         NameOfFault);

TEST(HealOfMixedClusterTest, P60_TheVerdictsOfRelease05AreNotBelieved) {
  for (const Shape& shape : kShapes) {
    Trial trial({.nodes = shape.nodes, .seed = 2}, shape.victims);
    GossipCluster& cluster = trial.cluster();
    int verdicts = 0;
    cluster.SetTap([&](int from, int /*to*/, std::vector<SwimUpdate>& updates) {
      for (SwimUpdate& update : updates) {
        if (cluster.View(from, GossipCluster::Index(update.member)) != Liveness::kDead) continue;
        update = cluster.swim(from).table().UpdateOf(update.member);
        ++verdicts;
      }
    });
    EXPECT_EQ(trial.Run(Fault::kCut, shape.rounds), 0) << shape.victims << " of " << shape.nodes << " nodes";
    EXPECT_GT(verdicts, 0);
  }
}

// A node of release 0.5 believes a report that a member is dead, unless the report arrives in a full exchange of tables
// (a push-pull). So ordinary gossip must not carry such reports.
TEST(HealOfMixedClusterTest, P60_Release05IsToldNoVerdictOnAThirdMember) {
  Trial trial({.nodes = 5, .seed = 3}, 2);
  int verdicts = 0;
  trial.cluster().SetTap([&](int /*from*/, int to, const std::vector<SwimUpdate>& updates) {
    verdicts += static_cast<int>(std::ranges::count_if(updates, [to](const SwimUpdate& update) {
      return update.liveness == Liveness::kDead && update.member != GossipCluster::Id(to);
    }));
  });
  trial.Run(Fault::kCut, 10);
  EXPECT_EQ(verdicts, 0);
}

// The planted bug turns off Lifeguard, the extension of SWIM. No node then pings a suspected member to let it refute
// the suspicion, and in a large cluster refutations by gossip come too late.
TEST(HealCheckerTest, P60_SuspicionsThatRunOutUnchallengedAreFound) {
  Trial trial({.nodes = 100, .seed = 4, .swim = {.lifeguard = false}}, 40);
  EXPECT_GT(trial.Run(Fault::kCut, 2), 0);
}

}  // namespace heal_test
}  // namespace henge::sim
