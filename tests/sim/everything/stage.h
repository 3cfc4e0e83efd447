// The actors of one run of the profile `everything` share this: the cluster, their connections to it, and the checker
// of progress (I47).
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/runtime/task_scope.h"
#include "tests/sim/checkers/move_watch.h"
#include "tests/sim/cluster/command_client.h"
#include "tests/sim/cluster/scene.h"
#include "tests/sim/everything/everything.h"
#include "tests/sim/workloads/sim_watcher.h"

namespace henge::sim {

// The together buckets share one partition, and all keys of the others have one of the stage's tags.
inline constexpr char kBankBucket[] = "bank";        // strict and together, until it is converted
inline constexpr char kWideBucket[] = "wide";        // strict and spread
inline constexpr char kJobsBucket[] = "jobs";        // sloppy and together
inline constexpr char kScratchBucket[] = "scratch";  // strict and together; it is flushed
inline constexpr char kPagesBucket[] = "pages";      // a spread cache
inline constexpr char kControlBucket[] = "control";  // linearizable

// A client of the Redis port. After a timeout it closes its connection, and goes on at the next node.
struct PortClient {
  std::string bucket;
  int node = 1;
  Duration extra_time{0};              // beyond the plan's timeout
  std::function<void()> blocked = {};  // its command has a place in line
  bool pipelines = false;              // several commands are no transaction, but their replies still form an array
};

class Stage {
 public:
  Stage(const EverythingPlan& run_plan, std::function<void(const std::string&)> show);

  SimTime now() { return scene.scheduler().now(); }
  RingPtr ring() const { return watch.At(watch.newest()); }
  bool clients_work() { return now() < clients_until; }
  int AnyNode() { return static_cast<int>(1 + random.Below(plan.nodes)); }
  int NodeAfter(int node) const { return node % plan.nodes + 1; }
  const std::string& AnyTag() { return tags[random.Below(tags.size())]; }
  void Log(const char* event, const std::string& what) { tracer.Event(Severity::kInfo, event, {{"what", what}}); }
  void Report(const char* invariant, const std::string& what);

  void Start(std::string name, Task<void> actor) { actors_.Spawn(Act(std::move(name), std::move(actor))); }
  // False, with a violation, if one has not ended in time.
  bool AwaitActors(Duration limit);
  Task<void> Sleep(Duration time);

  // `commands` are words between spaces, and several between semicolons are a transaction. None: it has had no answer.
  using Reply = std::optional<RespValue>;
  Task<Reply> Call(PortClient* client, std::string commands, std::vector<KeyVersion> watched = {});
  // Repeats it until it has one.
  Task<RespValue> Insist(PortClient* client, std::string commands);

  // Runs `ask` with a running node and a function that takes its answer. None if that doesn't come in time.
  template <class Answer, class Ask>
  Completion<std::optional<Answer>> AskNode(int node, Duration timeout, Ask ask) {
    Completion<std::optional<Answer>> answered;
    SimScheduler& scheduler = scene.scheduler();
    const bool runs = scene.node(node).running();
    scheduler.After(runs ? timeout : std::chrono::milliseconds(5),
                    [answered]() mutable { answered.Set(std::nullopt); });
    if (!runs) return answered;
    ask(scene.node(node), [&scheduler, answered](Answer answer) {
      scheduler.After(Duration{0},
                      [into = answered, answer = std::move(answer)]() mutable { into.Set(std::move(answer)); });
    });
    return answered;
  }

  const EverythingPlan& plan;
  RunResult result;
  SimRandom random;
  StateWatch watch;
  SimBackupFolder folder;
  bool has_moved = false;
  std::map<std::string, std::string> sequencers;  // of the partitions, as the logs name both
  std::map<std::string, uint32_t> terms;          // the last of each
  std::set<std::string> split_targets;            // likewise named
  std::vector<SeriousEvent> serious;
  Scene scene;
  SimTracer tracer;

  std::vector<std::string> tags;  // the first is that of the together buckets' partition
  SimTime clients_until;
  std::map<std::pair<int, int>, int> cuts;  // how many faults cut this direction
  std::vector<std::string> backups;         // that have ended
  std::set<std::string> restored;
  uint64_t names = 0;                       // of backups and buckets so far
  std::vector<std::string> versioned_keys;  // whose puts were acknowledged
  std::set<std::string> jobs_added;         // likewise, by their ids
  std::set<std::string> jobs_delivered;
  std::unique_ptr<SimWatcher> watcher;
  MoveWatch moves{scene.monitor(), [this] { return VersionedKeys(); }};

 private:
  Task<void> Act(std::string name, Task<void> actor);
  SceneOptions OptionsOfScene(std::function<void(const std::string&)> show);
  std::vector<RecordKey> VersionedKeys() const;
  void CheckTerm(const std::string& line);

  std::multiset<std::string> acting_;
  TaskScope actors_;  // last: its frames go before what they refer to
};

}  // namespace henge::sim
