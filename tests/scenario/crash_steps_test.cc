// Power fails at each step of a disk, during a touch and during a round of reaping. Each step has a run of its own: the
// machine starts again, and the round goes on. No deleted or expired value comes back (I7). No acknowledged write is
// lost (I1). All deleted records are erased in the end (P21 to P24, P41).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/sim/cluster/entropy_check.h"
#include "tests/sim/cluster/scene.h"

namespace henge::sim {
namespace crash_steps_test {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Values = std::vector<std::string>;

constexpr int kNodes = 4;        // three owners, and a member that is none
constexpr size_t kRunsMax = 60;  // of one test: it must end soon on a slow machine, too
constexpr size_t kAttemptsMax = 8;

// One partition holds all keys.
constexpr char kDeleted[] = "{steps}deleted";
constexpr char kAgain[] = "{steps}again";      // deleted, and written again during the round
constexpr char kExpired[] = "{steps}expired";  // its value expires, and had replaced one that lasts
constexpr char kTouched[] = "{steps}touched";  // the same expiry, but a touch lets the value last an hour longer

// A change of one node's disk.
struct Step {
  int node = 0;
  uint64_t change = 0;
};

enum class Part { kTouch, kRound };

// One run of the scenario. All runs are equal up to the power loss.
class CrashScene {
 public:
  explicit CrashScene(EngineBug bug = EngineBug::kNone)
      : scene_(SceneOptions{.seed = 21,
                            .nodes = kNodes,
                            .bug = bug,
                            .reaping = {.enabled = true, .interval = seconds(2)},
                            .background_interval = milliseconds(50)}) {}

  // The machine loses power right before this step, and starts again a second later.
  void LosePowerAt(Step step) {
    power_fails_ = true;
    scene_.node(step.node).LosePowerAt(step.change, [this, step] {
      power_failed_ = true;
      scene_.scheduler().After(seconds(1), [this, step] { scene_.Start(step.node); });
    });
  }

  // Returns what went wrong.
  Values Run() {
    Write();
    Touch();
    DeleteAndReap();
    LetTouchedExpire();
    Judge();
    return wrong_;
  }

  // All changes of disks in that part of the run.
  const std::vector<Step>& StepsOf(Part part) { return steps_[part]; }
  int owner() const { return owners_[1]; }

 private:
  using Changes = std::array<uint64_t, kNodes>;

  // ---- the parts of the run

  void Write() {
    const int64_t soon_ms = scene_.WallMs() + 60'000;
    Change(ClientOp::kPut, kTouched, "touched", {.quorum = 3, .expires_at_ms = soon_ms});
    Change(ClientOp::kPut, kExpired, "replaced", {.quorum = 3});
    Change(ClientOp::kPut, kExpired, "expired", {.quorum = 3, .expires_at_ms = soon_ms});
    Change(ClientOp::kPut, kDeleted, "deleted", {.quorum = 3});
    Change(ClientOp::kPut, kAgain, "deleted", {.quorum = 3});
    gone_.insert("replaced");
  }

  void Touch() {
    const Changes before = DiskChanges();
    Change(ClientOp::kTouch, kTouched, "", {.quorum = 2, .expires_at_ms = scene_.WallMs() + 3'600'000});
    scene_.Run(milliseconds(200));  // the third owner stores it, too
    NoteSteps(Part::kTouch, before);
    scene_.Run(seconds(3));  // a machine without power is back by then
  }

  void DeleteAndReap() {
    Change(ClientOp::kDelete, kDeleted, "", {.quorum = 3, .strict = true});
    Change(ClientOp::kDelete, kAgain, "", {.quorum = 3, .strict = true});
    gone_.insert("deleted");
    const Changes before = DiskChanges();
    JumpClocks(minutes(3));  // one round takes what was deleted and what has expired
    gone_.insert("expired");
    if (!scene_.Until([this] { return RoundHasBegun(); }, minutes(1))) wrong_.push_back("no round has begun");
    Change(ClientOp::kPut, kAgain, "new", {.quorum = 2});
    Await([this] { return scene_.Erased(kDeleted) && scene_.Erased(kExpired); }, "deleted records are left");
    NoteSteps(Part::kRound, before);
  }

  void LetTouchedExpire() {
    const auto equal = [this] {
      return scene_.Hints() == 0 && scene_.OwnersEqual(kTouched) && scene_.OwnersEqual(kAgain);
    };
    Await(equal, "the owners hold different records");
    ExpectShown(kTouched, "touched");
    JumpClocks(hours(2));
    gone_.insert("touched");
  }

  void Judge() {
    const auto at_rest = [this] {
      return scene_.Hints() == 0 && scene_.Erased(kDeleted) && scene_.Erased(kExpired) && scene_.Erased(kTouched) &&
             scene_.OwnersEqual(kAgain);
    };
    Await(at_rest, "the cluster doesn't come to rest");
    ExpectShown(kAgain, "new");
    // P24: no power loss takes a disk back to a time before a round that others know.
    if (scene_.Count("OldCopyDiscarded") > 0) wrong_.push_back("a member took its own disk for an old copy");
    // The process may see its disk fail before it ends.
    for (const std::string& trouble : scene_.Troubles(power_fails_ ? "StoreFailed" : "")) wrong_.push_back(trouble);
    if (power_fails_ && !power_failed_) wrong_.push_back("the disk never came to this step: the runs differ");
    // The alarms tell why a machine doesn't start again.
    const auto runs = [](const auto& node) { return node->running(); };
    if (std::all_of(scene_.nodes().begin(), scene_.nodes().end(), runs)) JudgeDisks();
  }

  void JudgeDisks() {
    const Object left = scene_.Record(owners_[0], kAgain);
    const auto deleted = [](const Sibling& sibling) { return sibling.tombstone; };
    if (std::any_of(left.siblings().begin(), left.siblings().end(), deleted)) wrong_.push_back("a tombstone is left");
    Violations found;
    EntropyCheck(scene_.scheduler(), scene_.nodes(), scene_.node(1).node().ring(), {partition_}).CheckTrees(&found);
    for (const Violation& v : found) wrong_.push_back(absl::StrCat(v.invariant, ": ", v.what));
  }

  // ---- the clients

  // Writes with the context of the key's last change. Asks one owner after the other until the change is acknowledged.
  void Change(ClientOp op, const std::string& key, const std::string& value, Ask ask) {
    ask.context = contexts_[key];
    ClientRequest request = scene_.RequestOf(op, key, value, ask);
    std::string why = "no owner runs";
    for (size_t attempt = 0; attempt < kAttemptsMax; ++attempt) {
      const int node = owners_[(attempt + 1) % owners_.size()];
      if (!scene_.node(node).running()) continue;
      request.retry = attempt > 0;
      const ClientReply reply = scene_.Call(node, request, ask.patience);
      if (reply.status.ok()) {
        contexts_[key] = reply.context;
        return;
      }
      why = reply.status.ToString();
      scene_.Run(milliseconds(500));
    }
    wrong_.push_back(absl::StrCat("nobody acknowledges a change of ", key, ": ", why));
  }

  // Whichever node is asked, no read shows a value that is gone.
  void Look() {
    for (int node = 1; node <= kNodes; ++node) {
      for (const char* key : {kDeleted, kAgain, kExpired, kTouched}) {
        if (!scene_.node(node).running()) continue;
        const ClientReply read = scene_.Get(node, key, {.quorum = 1, .patience = seconds(1)});
        for (const std::string& value : read.values) {
          if (gone_.contains(value)) wrong_.push_back(absl::StrCat("n", node, " shows '", value, "' of ", key));
        }
      }
    }
  }

  void ExpectShown(const std::string& key, const std::string& value) {
    for (const int owner : owners_) {
      const ClientReply read = scene_.Get(owner, key, {.quorum = 1});
      if (read.values == Values{value}) continue;
      wrong_.push_back(absl::StrCat("n", owner, " doesn't show '", value, "': ", read.status.ToString()));
    }
  }

  // ---- the cluster

  void Await(const std::function<bool()>& done, const std::string& otherwise) {
    constexpr Duration kPause = seconds(1);
    for (Duration passed{0}; passed < minutes(5); passed += kPause) {
      Look();
      if (done()) return;
      scene_.Run(kPause);
    }
    wrong_.push_back(otherwise);
  }

  // Whether a member stamps records with the number of a round.
  bool RoundHasBegun() {
    return std::any_of(scene_.nodes().begin(), scene_.nodes().end(), [this](const auto& node) {
      return node->running() && node->node().eras()[partition_.value()].era != Era();
    });
  }

  void JumpClocks(Duration by) {
    for (int node = 1; node <= kNodes; ++node) scene_.node(node).JumpClock(by);
  }

  Changes DiskChanges() {
    Changes changes{};
    for (size_t i = 0; i < changes.size(); ++i) changes[i] = scene_.nodes()[i]->disk_changes();
    return changes;
  }

  void NoteSteps(Part part, const Changes& before) {
    const Changes after = DiskChanges();
    for (size_t i = 0; i < after.size(); ++i) {
      for (uint64_t change = before[i]; change < after[i]; ++change) {
        steps_[part].push_back({static_cast<int>(i) + 1, change});
      }
    }
  }

  Scene scene_;
  const std::vector<int> owners_ = scene_.Owners(kDeleted);
  const PartitionId partition_ = PartitionOf(kDeleted);
  std::map<std::string, std::string> contexts_;
  std::set<std::string> gone_;  // values that nobody may read any more
  std::map<Part, std::vector<Step>> steps_;
  bool power_fails_ = false, power_failed_ = false;
  Values wrong_;
};

// A commit takes three steps: it writes the log, syncs it, and notes that. A multiple of three would always stop it at
// the same one.
size_t StrideOver(size_t steps) {
  const size_t stride = (steps + kRunsMax - 1) / kRunsMax;
  return stride % 3 == 0 ? stride + 1 : stride;
}

// One run for each step of `part`, of which there are at least `steps_min`.
void CrashAtEachStep(Part part, size_t steps_min) {
  CrashScene calm;
  ASSERT_THAT(calm.Run(), IsEmpty()) << "without a power loss";
  const std::vector<Step>& steps = calm.StepsOf(part);
  ASSERT_GE(steps.size(), steps_min);
  const size_t stride = StrideOver(steps.size());
  std::printf("%zu steps on %d disks, stride %zu\n", steps.size(), kNodes, stride);
  for (size_t i = 0; i < steps.size(); i += stride) {
    CrashScene scene;
    scene.LosePowerAt(steps[i]);
    EXPECT_THAT(scene.Run(), IsEmpty()) << "n" << steps[i].node << " lost power before change " << steps[i].change;
  }
}

// Each of the three owners writes and syncs its log.
TEST(CrashStepsTest, P41APowerLossAtAnyStepOfATouchLosesAndRevivesNothing) { CrashAtEachStep(Part::kTouch, 3 * 2); }

// Each of the four members stores three notes.
TEST(CrashStepsTest, I7APowerLossAtAnyStepOfARoundBringsNothingBack) { CrashAtEachStep(Part::kRound, 4 * 3 * 2); }

// Planted bug: the members say that they have stored a round, and have not. An owner loses power at its last step.
TEST(CrashStepsTest, P21ARoundThatIsNotDurableIsNoticed) {
  CrashScene calm(EngineBug::kForgetEras);
  ASSERT_THAT(calm.Run(), IsEmpty()) << "only a restart shows the bug";
  Step last;
  for (const Step& step : calm.StepsOf(Part::kRound)) {
    if (step.node == calm.owner()) last = step;
  }
  CrashScene scene(EngineBug::kForgetEras);
  scene.LosePowerAt(last);
  EXPECT_THAT(scene.Run(), Contains(HasSubstr("for an old copy")));
}

}  // namespace crash_steps_test
}  // namespace henge::sim
