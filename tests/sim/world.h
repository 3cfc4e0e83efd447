// One run of the simulator: the seed decides the cluster, the workloads and the faults, and checkers judge the result.
//
// Phases: faults (clients work, the nemesis acts), heal (faults end, every node runs), final reads from every node at
// R=N, then the checks. Two runs of one seed have equal fingerprints.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/model/ring/cluster_state.h"
#include "membership/model/gossip/swim.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/checkers/meetings.h"
#include "tests/sim/checkers/monitor.h"
#include "tests/sim/cluster/handoff_check.h"
#include "tests/sim/cluster/planted_bug.h"
#include "tests/sim/orders/shop_place.h"
#include "tests/sim/plain/replace_workload.h"
#include "tests/sim/seams/sim_network.h"
#include "tests/sim/workloads/backup_workload.h"
#include "tests/sim/workloads/sequenced_place.h"
#include "tests/sim/workloads/state_workload.h"
#include "tests/sim/workloads/topology_workload.h"
#include "tests/sim/workloads/typed_workload.h"
#include "tests/sim/workloads/update_workload.h"
#include "tests/sim/workloads/workload.h"

namespace henge::sim {

// Which faults a seed draws from; each run omits some at random (swarm testing).
struct FaultOptions {
  bool crashes = false;  // power loss: drops what was not synced, down to directory entries
  bool kills = false;    // SIGKILL: the process is gone, its files stand
  bool clean_restarts = false;
  bool wipe = false;        // once in a run, one node comes back with an empty disk
  bool old_disk = false;    // instead, it comes back with an old copy of its disk
  bool blackouts = false;   // all nodes lose power at one instant
  bool partitions = false;  // of all shapes (cut_plan.h), mostly steady
  bool flapping = false;    // cuts that come and go
  bool slow_nodes = false;  // nodes whose messages are late
  bool pauses = false;
  bool clock_jumps = false;
  bool sync_failures = false;
  bool full_disks = false;         // little room on a disk, or none, for a while
  bool opening_partition = false;  // one certain cut, early
  bool releases = false;           // the nodes begin with the former release; operators change it to and fro
  int events = 0;                  // number of further faults
};

// The last-writer-wins bucket that every simulated cluster has.
inline constexpr char kLwwBucket[] = "lww";
// A bucket that is strict by default, and one whose requests each ask for it.
inline constexpr char kStrictBucket[] = "strict";
inline constexpr char kAskedBucket[] = "asked";

// The subject of a run.
enum class Profile : uint8_t {
  kDrawn,         // the seed decides
  kChurn,         // operators change the topology
  kHotKeys,       // the same, while forty clients strictly read and write ten keys
  kUpdates,       // clients only count up keys, under many faults (I10)
  kRanges,        // clients write, delete and list the keys under hash tags, in half of the runs during moves
  kPlainWrites,   // clients put and delete without contexts, and count in a sloppy bucket (I53, I10)
  kLinearizable,  // clients use linearizable keys, locks and watches, with 1, 2, 3 or 5 replicas (I27 to I29)
  kTyped,         // the same clusters and faults, with Redis commands on a typed bucket (I30 to I32)
  kCollections,   // the same, mostly on collections with pages (I33, I34)
  kCaches,        // the same on a cache that evicts (I35)
  kSwaps,         // the same while buckets are converted and flushed, with long jobs, bitmaps and fields that expire
  kEverything,    // all kinds of bucket, tasks and faults at once: RunEverything, which takes only the seed and the bug
  kMessages,      // clients publish and subscribe (I57): RunMessages, which takes only the seed and the bug
};

// Returns nothing if no profile has this name.
std::optional<Profile> ParseProfile(std::string_view name);

struct WorldOptions {
  uint64_t seed = 0;
  uint32_t nodes = 3;
  uint32_t replicas = kReplicasDefault;
  int shards = 1;
  Duration duration = std::chrono::seconds(3);  // within which the nemesis acts
  SimLinkOptions link;
  FaultOptions faults;
  WorkloadOptions workload;
  WorkloadOptions lww{.bucket = kLwwBucket, .first_client = 50, .clients = 0};  // beside it, in a bucket of its own
  WorkloadOptions strict{.bucket = kStrictBucket, .first_client = 70, .clients = 0};
  UpdateWorkloadOptions updates;
  ReplaceWorkloadOptions replaces;
  SequencedOptions sequenced;
  TypedOptions typed;
  Duration clocks_apart{0};  // the wall clocks of two nodes differ by as much, at most
  StateWorkloadOptions state;
  TopologyWorkloadOptions topology;
  int range_clients = 0;
  bool shops = false;  // the clients of orders/shops.h work, in the typed bucket or else in the versioned ones
  // Of the planted bugs only their own lets them work, unless this is set: the tests know which seeds show the others.
  bool shops_with_any_bug = false;
  int backups = 0;  // that operators take and restore
  PlantedBug bug = PlantedBug::kNone;
  bool blackout_at_rest = false;  // all nodes lose power once more before the last reads
  bool converge_alone = false;    // after the heal, no client reads until anti-entropy has made the replicas equal
  SwimSettings gossip;
  uint64_t hint_bytes_max = uint64_t{1} << 30;  // of a node; some runs have room for a few only (P17)
  int open_files_max = -1;     // of a store; with a limit, it opens most tables only when it reads them
  bool inspect_images = true;  // at some acks, read the version back from the disks' durable images (I12)

  bool is_everything = false;
  bool is_messages = false;

  static WorldOptions FromSeed(uint64_t seed, Profile profile = Profile::kDrawn);
  // Whether partitions may move.
  bool Moves() const { return topology.orders > 0; }
  // `typed`, but without tablets if a bug is planted: the tests know which seeds show it then.
  TypedOptions Typed() const;
  // The cluster as it begins, with its buckets.
  ClusterState FirstState() const;
  std::string Describe() const;
};

struct RunResult {
  uint64_t seed = 0;
  Violations violations;
  uint64_t fingerprint = 0;
  uint64_t events = 0;
  uint64_t acked = 0, mutations = 0, reads = 0, dots = 0;
  uint64_t crashes = 0, wipes = 0, partitions = 0, sync_failures = 0, images_inspected = 0, siblings_seen = 0;
  uint64_t lww_acked = 0;
  uint64_t expiring_acked = 0;                  // puts of the main workload whose values expire
  uint64_t strict_acked = 0, strict_reads = 0;  // that were answered
  UpdateFigures updates;
  uint64_t replaces_acked = 0;
  SequencedCounts sequenced;
  TypedCounts typed;
  ShopCounts shops;
  uint64_t ranges_checked = 0, range_keys_checked = 0;
  uint64_t full_disks = 0;
  HintLedgerFigures hints;                         // I15
  HandoffFigures handoff;                          // I15
  uint64_t acked_by_hints = 0;                     // mutations for whose quorum a hint counted
  uint64_t hint_images_inspected = 0;              // of those
  uint64_t state_versions = 0, state_changes = 0;  // decided; acknowledged to their proposers
  uint64_t converged_alone = 0, wiped_whole = 0;   // 1 or 0: by anti-entropy; with a wiped disk
  uint64_t repaired = 0;                           // records, by anti-entropy, as the last processes count them
  Duration convergence{0};
  uint64_t moves_committed = 0, moves_turned_back = 0, members_left = 0, members_joined = 0;
  uint64_t tablets_split = 0;
  uint64_t replicas_raised = 0, replicas_lowered = 0;  // decided states in which partitions have got another N
  uint64_t copies_checked = 0;                         // of keys, when reads began to count from a new owner (I14)
  uint64_t deaths = 0;                                 // times that a node found a member dead
  uint64_t double_mints = 0;                           // mutations that a retry minted again (P8)
  uint64_t releases_installed = 0;                     // by operators, to and fro
  BackupFigures backups;
  Meetings meetings;
};

// `show` gets each line of the nodes' logs, if set.
RunResult RunWorld(const WorldOptions& options, std::function<void(const std::string&)> show = nullptr);

}  // namespace henge::sim
