// A cluster that a test directs by hand: whole nodes on simulated disks and links, one client, and the events of all
// logs.
//
// Every call that waits lets virtual time pass. Hosts and members are numbered from 1.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/model/ring/ring.h"
#include "core/model/ring/slot.h"
#include "tests/sim/checkers/monitor.h"
#include "tests/sim/checkers/state_watch.h"
#include "tests/sim/cluster/planted_bug.h"
#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/cluster/sim_node.h"
#include "tests/sim/seams/sim_network.h"
#include "tests/sim/seams/sim_random.h"
#include "tests/sim/seams/sim_scheduler.h"

namespace henge::sim {

struct SceneOptions {
  uint64_t seed = 1;
  int nodes = 5;
  int shards = 1;
  uint32_t replicas = 3;
  SimLinkOptions link;
  SwimSettings gossip;
  EngineBug bug = EngineBug::kNone;
  PlantedBug planted = PlantedBug::kNone;
  AntiEntropyOptions anti_entropy;
  ScrubOptions scrub;
  ReapingOptions reaping{.enabled = false};
  Duration background_interval = std::chrono::milliseconds(2);
  bool exceed_future_stamps = false;
  bool auto_commit_joins = false;  // of the nodes that join
  MoveDriverOptions moves;
  UpgradeOptions upgrade;
  StateWatch* watch = nullptr;  // sees each cluster state that a node uses
  uint64_t events_max = uint64_t{50} * 1000 * 1000;
  SimBackupFolder* backups = nullptr;  // outlives the scene; null: the nodes make none
  BackgroundBudgetOptions background;
  // For one of several clusters. Both outlive the scene.
  SimScheduler* scheduler = nullptr;
  NodeExtras* extras = nullptr;
  SiteOptions sites = {};
  NodeSpeeds speeds = {};
  CoordinatorOptions coordinator = {};
  SplitOptions splits = {.follows_cluster = false};   // most tests count on the tablets that they have chosen
  std::function<void(const std::string&)> show = {};  // gets each line of the logs
};

// The options of a client's request.
struct Ask {
  std::string context;
  uint32_t quorum = 0;  // 0 = the bucket's
  bool strict = false;
  int64_t expires_at_ms = 0;
  OpId op_id;
  std::string bucket = "default";
  Duration patience = std::chrono::seconds(3);
};

class Scene {
 public:
  explicit Scene(SceneOptions options = {});

  SimScheduler& scheduler() { return scheduler_; }
  SimNetwork& network() { return network_; }
  SimNode& node(int number) { return *nodes_[static_cast<size_t>(number - 1)]; }
  int size() const { return static_cast<int>(nodes_.size()); }  // of all nodes that there ever were
  std::vector<std::unique_ptr<SimNode>>& nodes() { return nodes_; }
  const Ring& ring() const { return *ring_; }
  Monitor& monitor() { return monitor_; }

  void Run(Duration time) { scheduler_.RunFor(time); }
  bool Until(const std::function<bool()>& done, Duration limit) {
    return scheduler_.RunUntilTrue(done, scheduler_.now() + limit);
  }
  // Wall time as a clock that never jumped shows it, in milliseconds since the epoch.
  int64_t WallMs() const;

  // ---- keys

  RecordKey At(const std::string& key) const { return {PartitionOf(key), BucketId(1), key}; }
  // The owners of a key, in order, and all other nodes.
  std::vector<int> Owners(const std::string& key) const;
  std::vector<int> Others(const std::string& key) const;

  // ---- requests. Put, Delete, Get and Touch wait for the reply; if none comes, its `status` says why.

  ClientReply Put(int node, const std::string& key, const std::string& value, const Ask& ask = {});
  ClientReply Delete(int node, const std::string& key, const Ask& ask = {});
  ClientReply Get(int node, const std::string& key, const Ask& ask = {});
  ClientReply Touch(int node, const std::string& key, const Ask& ask);
  // The keys of all pages of a scan through `node`, or the error of a page.
  absl::StatusOr<std::vector<std::string>> Scan(int node, ScanQuery query);
  // Sends a request as it is. The client gives it up after `patience`, which may be less than the request's budget.
  ClientReply Call(int node, const ClientRequest& request, Duration patience);
  // Sends a request without letting time pass. The reply is dropped.
  void Send(int node, ClientRequest request);
  ClientRequest RequestOf(ClientOp op, const std::string& key, const std::string& value, const Ask& ask) const;
  // A new machine joins by way of `seed` and starts. Returns its number, which is the id of its member.
  absl::StatusOr<int> Join(int seed, JoinOrder order = {});
  // Only lists the new machine, as if it died before its start.
  absl::StatusOr<Newcomer> Admit(int seed, JoinOrder order);
  // Proposes a change of the cluster state at `node`, and waits for the result.
  absl::Status Change(int node, const StateChange& change);

  // ---- faults

  void Cut(int from, int to) { network_.Cut(static_cast<HostId>(from), static_cast<HostId>(to)); }
  void CutBoth(int a, int b) { Cut(a, b), Cut(b, a); }
  void Isolate(int node);
  void Heal() { network_.Heal(); }
  void Start(int node);

  // ---- what is there

  Object Record(int node, const std::string& key) { return nodes_[static_cast<size_t>(node - 1)]->ReadRecord(At(key)); }
  bool OwnersEqual(const std::string& key);
  // Whether all owners run, and none has a record of the key.
  bool Erased(const std::string& key);
  uint64_t Hints();
  // Whether all moves have ended for each running node, and all reads of it count.
  bool Settled();
  // How often `node` logged `event`; 0 = any node.
  int Count(const std::string& event, int node = 0) const;
  void Forget() { lines_.clear(); }
  const std::vector<std::string>& lines() const { return lines_; }
  // All alarms except the event `planned`, and the violations that the monitor found.
  std::vector<std::string> Troubles(const std::string& planned = "") const;

 private:
  void AddNode(SimNodeOptions options);

  const SceneOptions options_;
  SimScheduler own_scheduler_;
  SimScheduler& scheduler_;
  SimRandom random_;
  SimNetwork network_;
  Monitor monitor_;
  std::vector<SeriousEvent> serious_;
  std::vector<std::string> lines_;
  RingPtr ring_;
  std::vector<std::unique_ptr<SimNode>> nodes_;
  SimClient client_;
  mutable uint64_t op_ids_ = 0;
};

}  // namespace henge::sim
