// The state that the actors of one run of the profile `everything` share: the cluster, their connections to it, and the
// checker of progress (I47).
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
#include "tests/sim/orders/shops.h"
#include "tests/sim/workloads/sim_watcher.h"

namespace henge::sim {

// The buckets of a run. A "together" bucket keeps all keys in one partition, which is the same for all such buckets
// here. Every key of the other buckets has one of the hash tags in Stage::tags.
inline constexpr char kBankBucket[] = "bank";        // strict and together at first; a run may convert it
inline constexpr char kWideBucket[] = "wide";        // strict and spread
inline constexpr char kJobsBucket[] = "jobs";        // sloppy and together
inline constexpr char kScratchBucket[] = "scratch";  // strict and together; it is flushed
inline constexpr char kPagesBucket[] = "pages";      // a spread cache
inline constexpr char kControlBucket[] = "control";  // linearizable

// A client's timeout in a run without faults, where no command may fail.
inline constexpr Duration kCalmTimeout = std::chrono::seconds(30);

// A client of the Redis port. After a timeout it closes its connection, and goes on at the next node.
struct PortClient {
  std::string bucket;
  int node = 1;
  Duration extra_time{0};              // Added to the plan's client timeout.
  std::function<void()> blocked = {};  // Called when the client's command has blocked and joined the line of waiters.
  // If true, several commands form a pipeline instead of a transaction. Their replies still form an array.
  bool pipelines = false;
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
  // Waits for all actors. Reports a violation and returns false if one has not ended within `limit`.
  bool AwaitActors(Duration limit);
  Task<void> Sleep(Duration time);

  // Call() sends `commands`: words separated by spaces, and several commands of a transaction separated by semicolons.
  // The reply is nullopt after an error or without an answer.
  using Reply = std::optional<RespValue>;
  Task<Reply> Call(PortClient* client, std::string commands, std::vector<KeyVersion> watched = {});
  // Repeats Call() until it returns a reply.
  Task<RespValue> Insist(PortClient* client, std::string commands);

  // Calls `ask` with the node, if it runs, and with a callback for the answer. Yields nullopt if no answer comes within
  // `timeout`.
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
  bool has_served_alone = false;
  // A flush counts as ended only if its first command was answered, since one that has failed may still run.
  uint64_t flushes_begun = 0, flushes_ended = 0;
  std::map<std::string, std::string> sequencers;  // The first sequencer of each partition, both named as in the logs.
  std::map<std::string, uint32_t> terms;          // The last term of each partition.
  std::set<std::string> split_targets;            // The partitions that splits copy into, named as in the logs.
  std::vector<SeriousEvent> serious;
  Scene scene;
  SimTracer tracer;

  // The hash tags in use. The first tag maps to the partition that holds all single-partition buckets.
  std::vector<std::string> tags;
  SimTime clients_until;
  std::map<std::pair<int, int>, int> cuts;  // The number of active faults that block each direction of a link.
  std::vector<std::string> backups;         // The names of the completed backups.
  std::set<std::string> restored;
  uint64_t names = 0;                       // A counter for unique names of backups, buckets and keys.
  std::vector<std::string> versioned_keys;  // The keys whose puts were acknowledged.
  std::set<std::string> jobs_added;         // The ids of the jobs whose XADD was acknowledged.
  std::set<std::string> jobs_delivered;
  std::unique_ptr<SimWatcher> watcher;
  std::unique_ptr<Shops> shops;  // Null in a run without them.
  MoveWatch moves{scene.monitor(), [this] { return VersionedKeys(); }};

 private:
  Task<void> Act(std::string name, Task<void> actor);
  SceneOptions OptionsOfScene(std::function<void(const std::string&)> show);
  std::vector<RecordKey> VersionedKeys() const;
  void CheckTerm(const std::string& line);

  std::multiset<std::string> acting_;
  TaskScope actors_;  // Declared last, so that the coroutines are destroyed before the members that they use.
};

}  // namespace henge::sim
