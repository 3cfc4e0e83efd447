// Partitions move and deleted records are erased, while clients work. At the same time a member is cut off, another one
// loses its disk, and the clock of a third one jumps. The checkers of the random runs judge the result.
#include <gtest/gtest.h>

#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "membership/topology/topology_changes.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/checkers/history.h"
#include "tests/sim/checkers/move_watch.h"
#include "tests/sim/cluster/entropy_check.h"
#include "tests/sim/cluster/liveness_checker.h"
#include "tests/sim/cluster/scene.h"
#include "tests/sim/workloads/workload.h"

namespace henge::sim {
namespace combined_faults_test {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kFinalReadAttempts = 20;

StateChange MakeHeavy(int member) { return SetMember(absl::StrCat("n", member), {.weight = 10'000}); }

class JudgedScene {
 public:
  JudgedScene() {
    watch_.OnNewVersion([this](const Ring& before, const Ring& now) { moves_.OnVersion(before, now); });
  }

  Scene& scene() { return scene_; }
  Workload& load() { return load_; }
  // As the node knows it now.
  RingPtr ring(int node) { return scene_.node(node).node().ring(); }

  // A key of which the member `to` gets a copy once it is heavy.
  struct MovingKey {
    std::string name;
    int to = 0;
  };
  MovingKey FindMovingKey() {
    for (const std::string& key : load_.Keys()) {
      for (int to : scene_.Others(key)) {
        const absl::StatusOr<TopologyPlan> plan = PlanTopology(*MakeHeavy(to)(first_->state()));
        const auto& owners = plan->owners[PartitionOf(key).value()];
        if (IsListed(owners, MemberId(static_cast<uint32_t>(to)))) return {key, to};
      }
    }
    return {};
  }

  // Looks ten times a second, because `done` may be costly.
  bool Await(const std::function<bool()>& done, Duration limit) {
    const SimTime end = scene_.scheduler().now() + limit;
    while (!done() && scene_.scheduler().now() < end) scene_.Run(milliseconds(100));
    return done();
  }

  // Reads each key at the end, and returns what the checkers find.
  Violations Judge() {
    const RingPtr last = ring(1);
    std::set<PartitionId> used;
    for (const RecordKey& key : Keys()) used.insert(key.partition);
    Violations found;
    EntropyCheck entropy(scene_.scheduler(), scene_.nodes(), last, used);
    entropy.AwaitConvergence(&found);
    scene_.monitor().hints().CheckAllDelivered();
    ReadAll(*last, &found);
    scene_.Run(seconds(5));
    for (MutationId id = 1; history_.Find(id) != nullptr; ++id) {
      history_.Find(id)->times_minted = scene_.monitor().DotsOf(id).size();
    }
    const auto add = [&found](const Violations& more) { found.insert(found.end(), more.begin(), more.end()); };
    add(CheckAll(history_, Finals(*last), /*disk_lost=*/true));
    add(scene_.monitor().hints().violations());
    add(watch_.violations());
    add(moves_.violations());
    entropy.CheckTrees(&found);
    CheckEveryoneAlive(scene_.scheduler(), scene_.nodes(), scene_.scheduler().now() + LivenessBound({}), &found);
    return found;
  }

 private:
  static SceneOptions Options(StateWatch* watch) {
    SceneOptions options{.watch = watch};
    options.reaping.enabled = true;
    options.reaping.interval = milliseconds(500);
    return options;
  }

  std::vector<RecordKey> Keys() const {
    std::vector<RecordKey> keys;
    for (const std::string& key : load_.Keys()) keys.push_back(scene_.At(key));
    return keys;
  }

  void ReadAll(const Ring& ring, Violations* found) {
    for (const RecordKey& key : Keys()) {
      const auto owners = static_cast<uint32_t>(ring.Owners(key.partition).size());
      for (const Member& member : ring.state().members) {
        ++reads_left_;
        load_.FinalRead(key.key, member.id, owners, kFinalReadAttempts, [this](bool ok) {
          --reads_left_;
          reads_failed_ += ok ? 0 : 1;
        });
      }
    }
    scene_.Until([this] { return reads_left_ == 0; }, seconds(300));
    if (reads_left_ + reads_failed_ == 0) return;
    found->push_back({"I17", absl::StrCat(reads_failed_, " final reads failed, ", reads_left_, " never ended")});
  }

  FinalStates Finals(const Ring& ring) {
    FinalStates finals;
    for (const RecordKey& key : Keys()) {
      for (MemberId owner : ring.Owners(key.partition)) {
        Object record = scene_.Record(static_cast<int>(owner.value()), key.key);
        record.Merge(scene_.monitor().ReapedOf(key.key));
        finals[key.key].push_back(std::move(record));
      }
    }
    return finals;
  }

  StateWatch watch_;
  Scene scene_{Options(&watch_)};
  History history_;
  const RingPtr first_ = ring(1);
  Workload load_{
      {.first_client = 10, .clients = 3, .keys = 8, .ops_per_client = 180, .think_time_mean = milliseconds(100)},
      /*seed=*/1,
      scene_.scheduler(),
      scene_.network(),
      first_,
      [this] { return first_->state().MemberIds(); },
      history_,
      scene_.monitor()};
  MoveWatch moves_{scene_.monitor(), [this] { return Keys(); }};
  int reads_left_ = 0, reads_failed_ = 0;
};

TEST(CombinedFaultsTest, NothingIsLostAndNoDeletedValueComesBack) {
  JudgedScene judged;
  Scene& s = judged.scene();
  const JudgedScene::MovingKey key = judged.FindMovingKey();
  ASSERT_NE(key.to, 0);
  const PartitionId partition = PartitionOf(key.name);
  const std::vector<int> owners = s.Owners(key.name);
  judged.load().Start();
  const auto reaps = [&s] { return s.Count("RecordsReaped") > 0; };
  ASSERT_TRUE(judged.Await(reaps, seconds(20))) << "clients have deleted keys";

  ASSERT_TRUE(s.Change(owners[0], MakeHeavy(key.to)).ok());
  const absl::Status committed = s.Change(owners[0], CommitPlan(*PlanTopology(judged.ring(owners[0])->state()), false));
  ASSERT_TRUE(committed.ok()) << committed;
  const auto under_way = [&] {
    const RingPtr ring = judged.ring(owners[0]);
    const PartitionMove* move = ring->MoveOf(partition);
    return move != nullptr && move->BothHold() && move->step < MoveStep::kSwitched;
  };
  ASSERT_TRUE(s.Until(under_way, seconds(20)));
  s.Isolate(owners[1]);
  s.node(owners[2]).PowerLoss();
  s.node(owners[2]).Wipe();
  s.Start(owners[2]);
  s.node(owners[0]).JumpClock(hours(24 * 365));
  s.Run(seconds(4));
  EXPECT_TRUE(under_way()) << "the new owner still has to compare its copy with the member that is cut off";
  EXPECT_FALSE(judged.load().finished());

  s.Heal();
  s.Forget();
  ASSERT_TRUE(judged.Await([&] { return judged.load().finished(); }, seconds(120)));
  ASSERT_TRUE(judged.Await([&] { return s.Settled() && s.Hints() == 0; }, seconds(180)));
  EXPECT_TRUE(judged.ring(1)->IsOwner(partition, MemberId(static_cast<uint32_t>(key.to))));
  EXPECT_TRUE(judged.Await(reaps, seconds(60))) << "what was deleted meanwhile is erased, too";
  for (const Violation& v : judged.Judge()) ADD_FAILURE() << v.invariant << ": " << v.what;
  EXPECT_EQ(s.Troubles(), std::vector<std::string>());
}

}  // namespace combined_faults_test
}  // namespace henge::sim
