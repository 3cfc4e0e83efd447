// One member of the simulated cluster: a disk that stays, and at most one process that runs on it.
//
// Owned by the world. All calls come from events of the scheduler, none from inside one of the process's own turns.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/versions/object.h"
#include "node/backup/backup_service.h"
#include "node/shards/node.h"
#include "storage/hints/hint_store.h"
#include "tests/sim/checkers/monitor.h"
#include "tests/sim/checkers/state_watch.h"
#include "tests/sim/checkers/wall_log.h"
#include "tests/sim/cluster/node_extras.h"
#include "tests/sim/cluster/planted_bug.h"
#include "tests/sim/cluster/sim_archive.h"
#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/seams/sim_env.h"
#include "tests/sim/seams/sim_process.h"

namespace henge::sim {

// The free space of a disk that is not full, and the free space below which a node refuses puts. Below a quarter of
// that it refuses all writes (P37). The compactions of a simulated node need far less.
inline constexpr uint64_t kSimDiskBytes = uint64_t{1} << 40;
inline constexpr uint64_t kSimFreeBytesForWrites = uint64_t{4} << 20;

// The disk of a machine that has never been a member, with an empty store on it. A new member joins with that store.
struct BlankDisk {
  std::shared_ptr<SimFileSystem> files;
  StoreId store;
};
// `name` tells the new disks of one run apart.
BlankDisk MakeBlankDisk(const SimRandom& random, uint64_t name);

// The levels that a program of release 0.1 knows.
inline constexpr LevelRange kFirstRelease{kLevelFirst, kLevelFirst};

// The bytes that a node handles in a second. At 0 they take no time.
struct NodeSpeeds {
  uint64_t of_loop = 0;
  uint64_t of_disk = 0;
};

struct SimNodeOptions {
  MemberId member;
  ClusterState state;
  std::shared_ptr<SimFileSystem> disk = nullptr;  // null = an empty one
  int shards = 1;
  EngineBug bug = EngineBug::kNone;
  bool reuse_lifetime = false;             // planted: every start draws the lifetimes of the first one
  bool lying_syncs = false;                // planted: syncs of the log do nothing
  SimBackupFolder* backups = nullptr;      // null: the node makes none
  StateWatch* watch = nullptr;             // sees each cluster state that the node uses
  bool forget_dead = false;                // planted: gossip never contacts members again that it believes dead
  PlantedBug planted = PlantedBug::kNone;  // any other bug that is planted around the node
  SwimSettings gossip;
  uint64_t hint_bytes_max = uint64_t{1} << 30;
  int open_files_max = -1;  // as StoreOptions has it
  BackgroundBudgetOptions background;
  AntiEntropyOptions anti_entropy;
  ScrubOptions scrub;
  ReapingOptions reaping;
  size_t cache_bytes_max = size_t{64} << 20;
  MoveDriverOptions moves;
  UpgradeOptions upgrade;  // its levels are those of the release that is installed first
  Duration background_interval = std::chrono::milliseconds(2);  // between two background jobs of the store
  bool exceed_future_stamps = false;
  bool auto_commit_joins = false;
  SiteOptions sites = {};
  NodeExtras* extras = nullptr;  // null: it has no link port
  NodeSpeeds speeds = {};
  CoordinatorOptions coordinator = {};
  SplitOptions splits = {.follows_cluster = false};  // most tests count on the tablets that they have chosen
};

class SimNode {
 public:
  // `on_failed` runs, as an event of the scheduler, after the process has stopped itself because its store failed.
  SimNode(SimScheduler& scheduler, SimNetwork& network, const SimRandom& random, Monitor& monitor,
          std::vector<SeriousEvent>& serious, SimNodeOptions options, std::function<void()> on_failed);
  ~SimNode();

  // Starts a process on the present disk.
  absl::Status Start();
  bool running() const { return process_ != nullptr; }
  // How many processes this node has had, with the present one.
  uint64_t starts() const { return incarnation_; }
  // The next process is of another release.
  void Install(LevelRange levels) { levels_ = levels; }
  const LevelRange& installed() const { return levels_; }
  // The mark that a power loss at this instant would leave in the store; none of an empty disk.
  std::optional<ReleaseLevel> DurableLevel() const;
  // The member has left the cluster, and its machine is taken away for good. The world no longer starts it.
  void TakeAway();
  bool taken_away() const { return taken_away_; }

  void PowerLoss();  // the machine stops; what was not synced may be gone
  void Kill();       // SIGKILL
  // How many writes, syncs and changes of names the disk has had.
  uint64_t disk_changes() const { return files_->changes(); }
  // The running machine loses power right before change number `change` of its disk, counted from 0. Each number has
  // its own draw of the unsynced data that survives. `stopped` runs after that, as an event of the scheduler.
  void LosePowerAt(uint64_t change, std::function<void()> stopped);
  // Drains the node, closes its stores and ends the process, then runs `stopped`. After a crash meanwhile, `stopped`
  // never runs.
  void ShutDown(std::function<void()> stopped);
  // The disk of a stopped node is replaced by an empty one.
  void Wipe();
  // Copies the disk, as a snapshot of the machine does, and later puts the copy in the place of a stopped node's disk.
  void CopyDisk() { copied_ = files_->CopyDisk(); }
  void GoBackToCopy();
  void NoteRemoved() { monitor_.OnRemovedMemberBack(static_cast<int>(options_.member.value())); }
  // Whether the running process has a part in a decision on the cluster state that is open. An older copy of its disk
  // would not know that (P31).
  bool VoteIsOpen();
  void Pause() { process_->Pause(); }
  void Resume() { process_->Resume(); }
  bool paused() const { return paused_; }
  void set_paused(bool paused) { paused_ = paused; }
  Clock& clock() { return process_->clock(); }
  void JumpClock(Duration by);
  const WallLog& wall_log() const { return wall_log_; }
  // Leaves `bytes` of free space on the disk.
  void LeaveFree(uint64_t bytes) { files_->LeaveFree(bytes); }
  // The next sync of the log fails.
  void FailNextSync() { fail_next_sync_ = true; }

  // Proposes a change of the cluster state. `done` never runs if the process ends first.
  void ChangeState(StateChange change, Duration budget, StateProposer::Done done) {
    node_->ChangeState(std::move(change), budget, std::move(done));
  }
  // Lists a new machine, which then starts as a SimNode with the member, the state and the disk. `done` never runs if
  // the process ends first.
  void Admit(JoinOrder order, Duration budget, StateKeeper::AdmitDone done) {
    node_->Admit(std::move(order), budget, std::move(done));
  }
  // Makes a new cluster of the survivors (P32). `done` never runs if the process ends first.
  void Recover(RecoverOrder order, Duration budget, RecoveryDriver::Done done) {
    node_->Recover(std::move(order), budget, std::move(done));
  }
  // An empty id while no process runs.
  StoreId store_id() const { return running() ? engine_->store_id() : StoreId(); }
  // Which members the running process believes alive; null if no process runs.
  LivenessPtr liveness() { return running() ? node_->gossip().liveness() : nullptr; }
  GossipFigures gossip_figures() { return running() ? node_->gossip().figures() : GossipFigures(); }
  MemberId member() const { return options_.member; }
  const std::string& name() const { return options_.state.FindMember(options_.member)->name; }

  void ShowLines(std::function<void(const std::string&)> show) { show_ = std::move(show); }

  Node& node() { return *node_; }
  // Of the running process, in a run with backups.
  BackupService& backups() { return *backups_; }
  // Hands a peer's request to the running process, as if a message had brought it. No reply comes if the process stops
  // first.
  void HandlePeer(MemberId from, PeerRequest request, Duration left, PeerHandler::ReplyFn reply);
  // Runs `step` on the loop of every shard of the running process.
  void OnEachShard(std::function<void(Shard&)> step);
  // Figures of the running process's hint store.
  HintStoreFigures hint_figures() const { return hints_->figures(); }
  // Hint figures of all shards of the running process together, as `henge status` shows them.
  HintFigures HintStatus();

  // The durable record of `key` (empty if none), as the running process's engine reads it.
  Object ReadRecord(const RecordKey& key);
  // The record that a power loss at this instant would leave.
  absl::StatusOr<Object> ReadDurableImage(const RecordKey& key);
  // The merge of the hints for `key` that a power loss at this instant would leave here. `members`: how many the
  // cluster has ever had; 0 = those that it began with.
  absl::StatusOr<Object> ReadDurableHints(const RecordKey& key, size_t members = 0);

  // Whether the running process's store has a record of a tablet that `state` has given up.
  bool HasFormerTablets(const ClusterState& state) const;

  // The Merkle tree that the running process's engine keeps of `partition`, and the tree computed from a scan.
  PartitionTree ReadTree(PartitionId partition) const { return engine_->ReadTree(partition); }
  absl::StatusOr<PartitionTree> RecomputeTree(PartitionId partition);
  uint64_t ReadRoot(PartitionId partition) const { return engine_->ReadRoot(partition); }
  ClusterId TreeKey() const { return engine_->tree_key(); }
  // Damages one bit in the records of the largest table on disk. False if there is no table.
  bool FlipBitInTable();
  ScrubFigures scrub_figures();
  // Real processor time of the store's flushes and compactions.
  double background_cpu_seconds() const { return env_->background_cpu_seconds(); }
  // Writes records directly to the running process's store, and waits until they are durable.
  void Load(std::vector<CommitItem> items);
  // Writes a record directly to the running process's store, with whatever change of its Merkle leaf `item` holds.
  void Plant(CommitItem item);
  // Figures of all shards of the running process together.
  AntiEntropyFigures EntropyFigures();

 private:
  NodeOptions OptionsOfNode();
  void ServeBackups();
  void CheckInvariantsAfterEachTurn();
  void AddExtras(NodeEnvironment* environment);
  void PlantTransports(NodeEnvironment* environment);
  PeerHandler* HandlerOf(int shard);
  PeerHandler* PlantedHandlerOf(int shard);
  void NoteSituation();
  void OnClientRequest(ClientRequest request, SimClientServer::ReplyFn reply);
  void StopProcess(SimNetwork::StopKind kind);
  // Starts a new node on the same data, as henged does after its cluster was recovered.
  void StartAgain();
  void PumpBackground();
  // Runs `step` after `delay`, unless the process has ended by then, or the node is gone.
  void AfterInThisLife(Duration delay, std::function<void()> step);
  SimFault PlanFault(const SimIo& io);

  SimScheduler& scheduler_;
  SimNetwork& network_;
  SimRandom random_;
  Monitor& monitor_;
  std::vector<SeriousEvent>& serious_;
  const SimNodeOptions options_;
  LevelRange levels_;
  std::function<void()> on_failed_;
  std::function<void(const std::string&)> show_;

  std::shared_ptr<SimFileSystem> files_;
  SimDisk copied_;
  std::unique_ptr<SimEnv> env_;
  uint64_t incarnation_ = 0;
  uint64_t crashes_ = 0;
  std::optional<uint64_t> power_lost_at_;  // a change of the disk
  std::function<void()> on_power_lost_;
  bool fail_next_sync_ = false;
  bool paused_ = false;
  bool taken_away_ = false;
  Duration wall_offset_{0};
  WallLog wall_log_;

  // From the bottom up; destroyed in the opposite order.
  std::shared_ptr<SimProcess> process_;  // its only owner; pending events see by it that the process has ended
  std::unique_ptr<MonitoredEngine> engine_;
  std::unique_ptr<HintStore> hints_;
  std::vector<std::unique_ptr<Transport>> transports_;  // planted ones, in front of the process's own
  std::unique_ptr<Node> node_;
  std::unique_ptr<BackupService> backups_;
  std::vector<std::unique_ptr<PeerHandler>> handlers_;  // planted ones, in front of the shards
  std::unique_ptr<SimClientServer> clients_;
};

}  // namespace henge::sim
