// The operators' side of a Henge cluster: a node's condition, the cluster's layout, a key's replicas, the buckets.
//
// Every function blocks. Each call opens its own connection, so that a question about a broken node depends on nothing
// else. `endpoint` is host:port of a node's client port. `endpoints` are one or several, separated by commas; they are
// asked in order until one answers.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "henge/tls.h"

namespace henge {
inline namespace v0 {

class Client;

// How to make a call. A time alone will do for nodes without encryption.
struct AdminOptions {
  template <class Rep, class Period>
  AdminOptions(std::chrono::duration<Rep, Period> timeout, TlsOptions tls = {},  // NOLINT(google-explicit-constructor)
               std::string token_file = "")
      : timeout(std::chrono::duration_cast<std::chrono::milliseconds>(timeout)),
        tls(std::move(tls)),
        token_file(std::move(token_file)) {}

  std::chrono::milliseconds timeout;
  TlsOptions tls;
  std::string token_file;  // as ClientOptions::token_file
  TokenFunction token;     // as ClientOptions::token
  // Only nodes of the cluster with this id are asked, so that a program doesn't follow an address into another cluster.
  // It is the cluster's first id, which a recovery keeps. FAILED_PRECONDITION if only others answer. 0 = any cluster.
  uint64_t cluster = 0;
  bool hot_keys = false;  // a node's status names them

  // Makes the call one for this member, and `endpoint` its own address. If that is empty or doesn't connect soon, a
  // node of `relays` passes the call on. That works for FetchNodeStatus. From cluster version 0.7 on it also works for
  // FetchClusterState, CompareReplicas, DiagnoseNode, OrderBackup and GetBackups.
  struct Member {
    uint32_t id = 0;      // 0 = the call is for whichever node answers
    uint64_t origin = 0;  // the first id of its cluster
  };
  Member member;
  std::string relays;  // endpoints, separated by commas
};

// A node's view of one peer.
struct PeerView {
  uint32_t member = 0;
  bool connected = false;
  bool disqualified = false;  // too slow or silent: reads and writes go around it
  uint64_t latency_p95_us = 0;
  uint64_t calls = 0;
  uint64_t failures = 0;
  std::string liveness;      // alive, suspect, dead: by gossip; empty if the node doesn't say
  uint64_t incarnation = 0;  // 0 = nothing heard of it yet
};

// The hints that a node keeps for one target.
struct PendingHintsView {
  uint32_t target = 0;
  uint64_t hints = 0;
  uint64_t bytes = 0;
  uint64_t since_ms = 0;  // Unix time; no hint is older
  uint32_t awaited = 0;   // a member that is down, and must have some of them before they go; 0 = none
};

// The reason why deleted and expired records can't be erased yet.
struct ReapingWaitView {
  // next-round, member-down, move, former-records, recovering, old-disk, cluster-state, hint, dirty-mark, request,
  // difference or clocks.
  std::string why;
  uint32_t member = 0;         // that they wait for; 0 = none in particular
  uint32_t target = 0;         // of the hint that the member keeps
  std::string text;            // for people: "n2 keeps a hint for n3"
  uint64_t partitions = 0;     // that wait for this, of those where the node leads the reaping
  uint64_t next_round_ms = 0;  // until the next attempt
};

// The result of a node's last comparisons with one peer. A segment is one 256th of a partition.
struct EntropyPeerView {
  struct OfPartition {
    uint32_t partition = 0;
    uint32_t segments = 0;
  };
  uint32_t member = 0;
  uint64_t leaves_differing = 0;
  uint64_t partitions_differing = 0;
  std::vector<OfPartition> partitions;  // those with the most differing segments
  // The age of the oldest write that only one of the two nodes has lies between these bounds. The lower one counts from
  // the comparison that found the difference, the upper one from the last comparison without it. Absent = unknown.
  std::optional<uint64_t> oldest_ms;
  std::optional<uint64_t> oldest_max_ms;
  std::optional<uint64_t> finished_ms;     // since the last completed comparison
  std::optional<uint64_t> convergence_ms;  // estimate from the pace of the repairs so far; absent = unknown
  // Both nodes hold all that was written so long ago, as the comparisons have shown; absent = unknown.
  std::optional<uint64_t> settled_ms;
  bool unreachable = false;  // the peer is dead, or the last comparison with it failed
  // Of the node's records in the partitions that both own. If the peer reports the same, both hold equal records now.
  uint64_t hash = 0;
};

// The keys of one bucket that a node holds. Each key lies on several nodes.
struct BucketKeysView {
  uint32_t bucket = 0;     // id
  uint64_t live = 0;       // with a value
  uint64_t records = 0;    // with those of deleted and expired keys
  bool estimated = false;  // some values are about to expire
};

// A number that a node counts, named as in Prometheus.
struct FigureView {
  enum class Kind : uint8_t { kUnknown, kCounter, kGauge, kHistogram };
  struct Bucket {
    double up_to = 0;    // infinite in the last one
    uint64_t count = 0;  // without those of the buckets before
  };
  std::string name;
  std::map<std::string, std::string> labels;
  Kind kind = Kind::kUnknown;
  uint64_t value = 0;   // of a counter since the node's start; of a histogram the number of observations
  uint64_t lately = 0;  // of a counter: the part that came in the last half minute
  double sum = 0;       // of a histogram's observations
  std::vector<Bucket> buckets;
};

// How far a cluster is on its way to the next release. The new features of that release wait until all members have it,
// and then for some time, in which they can still go back.
struct UpgradeView {
  std::string release;               // by which the cluster works, such as "0.1"; empty if the node doesn't say
  std::string next;                  // that the node knows and the cluster doesn't use yet; empty = none
  std::vector<std::string> held_by;  // who or what holds it back, and the way out, for people
  std::optional<std::chrono::milliseconds> left;  // if nobody does, until the cluster works by `next`
};

struct HotKeyView {
  std::string bucket;
  std::string key;
  double per_second = 0;  // uses in the last seconds, at least
};

// The split of a tablet that a node leads, or wants to begin.
struct SplitView {
  std::string bucket;  // others with the same tablets may take part
  uint32_t first_slot = 0;
  uint32_t last_slot = 0;
  bool begun = false;
  double share = 0;       // of the tablet that is copied, from 0 to 1
  std::string waits_for;  // for people; empty = nothing
};

// A slot that one hash tag has made large, so that no split or move can spread its data. It holds nearly all bytes of a
// tablet that is above limits.tablet_size, or is a partition that is far larger than the others.
struct LargeSlotView {
  std::string bucket;
  uint32_t slot = 0;
  std::string tag;     // the hash tag with most of its bytes; empty if the caller may not read the bucket
  uint64_t bytes = 0;  // estimated
};

// A node's report about itself.
struct NodeStatus {
  uint32_t member = 0;
  std::string name;
  uint64_t cluster = 0;
  uint64_t store = 0;  // id of its data directory
  uint64_t state_version = 0;
  std::string version;  // of the program
  // serving; recovering (serves, but doesn't answer reads of some partitions itself); waiting (reaches too few others);
  // stalled (its disk doesn't work), draining, failed, second (refused_as_second), left (no member any more), given-up
  // (left out by a recovery): serves nobody.
  std::string state;
  std::string serves_nobody;  // why the node serves no clients; empty: it serves
  std::string disk;           // plenty, control-only, full
  uint64_t uptime_s = 0;
  uint32_t shards = 0;
  uint64_t owned_partitions = 0;
  uint64_t resident_bytes = 0;
  double cpu_seconds = 0;
  std::string refused_as_second;              // the peer that refuses this process as a second one; empty = none
  std::vector<std::string> second_processes;  // members of which this node refuses a second live process
  uint64_t recovering_partitions = 0;         // whose reads the node doesn't answer itself
  int64_t clock_ahead_ms = 0;                 // of its wall clock before those of most peers; below 0: behind
  std::vector<BucketKeysView> keys;           // that it holds, by bucket
  std::vector<ReapingWaitView> reaping_waits;
  std::vector<PeerView> peers;
  std::vector<PendingHintsView> hints;   // pending, by target
  std::vector<EntropyPeerView> entropy;  // by peer
  std::vector<FigureView> figures;
  UpgradeView upgrade;
  std::string not_ready;  // why the next node may not be stopped yet; empty: it may, or the node doesn't say
  std::vector<HotKeyView> hot_keys = {};  // among its clients' requests, in the buckets that the caller may read

  std::optional<SplitView> split = {};
  bool splits_paused = false;
  std::map<uint32_t, uint64_t> tablet_bytes = {};  // estimated, by the partition of each tablet that it owns
  std::vector<uint32_t> shared_buckets = {};       // the ids of those that sites share, whose tablets never split
  std::vector<LargeSlotView> large_slots = {};     // in the partitions that it owns
  std::string relay = {};  // the endpoint that has passed the call on; empty: the node was asked directly

  // The value of the figure with this name, such as "henge_hints_delivered_total"; 0 if the node has none. Several with
  // this name are added up, or only those that have `label` as the value of a label.
  uint64_t figure(std::string_view name, std::string_view label = "") const;
  // The same of what a counter counted in the last half minute.
  uint64_t lately(std::string_view name, std::string_view label = "") const;
};

absl::StatusOr<NodeStatus> FetchNodeStatus(std::string_view endpoint, const AdminOptions& options);

// Has the node compare its records with those of all live peers now, and repair what differs. Returns before that ends:
// NodeStatus::entropy shows the result.
absl::Status CompareReplicas(std::string_view endpoint, const AdminOptions& options);

// The cluster state in its canonical encoding.
struct EncodedClusterState {
  std::string state;
  uint64_t version = 0;
  uint64_t digest = 0;
};

absl::StatusOr<EncodedClusterState> FetchClusterState(std::string_view endpoints, const AdminOptions& options);

// One version of a key, as one replica has it.
struct VersionView {
  uint64_t dot_store = 0;
  uint64_t dot_lifetime = 0;
  uint64_t dot_epoch = 0;
  uint64_t dot_counter = 0;
  std::string coordinator;  // name of the member that minted it; empty if unknown
  bool tombstone = false;
  uint64_t value_bytes = 0;
  uint64_t value_hash = 0;
  int64_t expires_at_ms = 0;  // Unix time; 0 = never
  uint64_t hlc = 0;           // (wall milliseconds << 16) | logical
  uint64_t op_id_high = 0, op_id_low = 0;
  // In a linearizable bucket, where `dot_counter` is the ballot of the record.
  uint64_t version = 0;
  bool lock = false;
  uint32_t waiters = 0;
};
struct ContextEntry {
  uint64_t store = 0;
  uint64_t lifetime = 0;
  uint64_t epoch = 0;
  uint64_t counter = 0;
};
struct ReplicaView {
  uint32_t member = 0;
  std::string name;
  absl::Status status;  // of the request to it
  bool found = false;
  std::vector<VersionView> siblings;
  std::vector<ContextEntry> context;
  uint64_t written_at_ms = 0;  // Unix time of the last change there; 0 = unknown
  uint64_t digest = 0;         // equal on replicas with equal records
  uint64_t object_bytes = 0;
  // In a typed bucket, with its versions joined.
  std::string type = {};      // as the command TYPE says it
  uint64_t length = 0;        // bytes of the string, or members in the head of the collection
  int64_t expires_at_ms = 0;  // Unix time; 0 = never
  uint32_t pages = 0;         // further records that may hold members
};
struct Explanation {
  uint32_t partition = 0;
  uint32_t segment = 0;
  uint64_t layout_epoch = 0;
  uint64_t state_version = 0;
  std::vector<uint32_t> owners;     // the preference list, in order
  std::vector<uint32_t> fallbacks;  // in the order in which they stand in
  std::vector<ReplicaView> replicas;
  bool replicas_equal = false;
  std::vector<ReplicaView> hints;  // one for each fallback that keeps hints of the key
  uint32_t answered_by = 0;
  std::optional<ReapingWaitView> reaping;  // only if the key is deleted or expired, and a record of it is left
  bool linearizable = false;
  uint32_t term = 0;       // the newest that an owner has promised in the partition; 0 = none
  uint32_t sequencer = 0;  // the member that has asked for it
  bool typed = false;
};

// Tells where `key` lies, and what each of its owners holds.
absl::StatusOr<Explanation> ExplainKey(std::string_view endpoints, std::string_view bucket, std::string_view key,
                                       const AdminOptions& options);

// A bucket: a namespace of keys with a conflict policy and defaults of its own.
struct BucketView {
  uint32_t id = 0;  // never used again
  std::string name;
  std::string conflict;              // siblings, lww (the last writer wins: concurrent writes are lost), none
  uint32_t read_quorum = 0;          // of a call that names none; 0 = a majority
  uint32_t write_quorum = 0;         // 0 = a majority
  std::string mode;                  // sloppy, strict
  std::string durability;            // fsync; none for a cache
  std::chrono::milliseconds ttl{0};  // of a put that names no expiry; 0 = none
  std::string kind = {};             // versioned, typed, cache, or linearizable with the conflict policy none
  std::string placement = {};        // of a typed bucket: together, spread
  std::optional<int> redis_db = {};  // its number on the Redis port
  uint64_t max_memory_bytes = 0;     // of a cache, on each node
  std::string eviction = {};         // of a cache
  std::string tablets = {};          // of a spread typed bucket or cache: their number, or per-slot
  bool automatic_tablets = false;    // no operator has chosen their number for a cluster of this size
};

absl::StatusOr<std::vector<BucketView>> ListBuckets(std::string_view endpoints, const AdminOptions& options);

// The settings of a bucket that is created or changed. An absent or empty one keeps its value, or gets the default.
struct BucketOptions {
  std::string name;
  std::string conflict;  // for CreateBucket only: it never changes
  std::optional<uint32_t> read_quorum;
  std::optional<uint32_t> write_quorum;
  std::string mode;
  std::string durability;
  std::optional<std::chrono::milliseconds> ttl;
  std::string kind = {};                          // for CreateBucket only: versioned, linearizable, typed or cache
  std::string placement = {};                     // for CreateBucket only, of a typed bucket: together or spread
  std::optional<int> redis_db = {};               // its number on the Redis port; -1 = none
  std::optional<uint64_t> max_memory_bytes = {};  // of a cache, on each node
  std::string eviction = {};  // of a cache: allkeys-lru, allkeys-lfu, volatile-lru, volatile-ttl or noeviction
  bool shared = false;        // for CreateBucket only: at all sites (henge/sites.h)
  std::string writers = {};   // with `shared`: all or home; empty = home for a strict bucket, otherwise all
  std::string tablets = {};   // for CreateBucket only: a number, auto or per-slot. It implies the placement spread
};

// Each returns the version of the cluster state that holds the change. A node with an older version goes by the old
// settings. After ALREADY_EXISTS, NOT_FOUND or INVALID_ARGUMENT nothing has changed. After UNAVAILABLE or
// DEADLINE_EXCEEDED the change may still happen: ask ListBuckets.
absl::StatusOr<uint64_t> CreateBucket(std::string_view endpoints, const BucketOptions& bucket,
                                      const AdminOptions& options);
// The same on the connections and with the timeout of `client`, which can then use the bucket at once.
absl::StatusOr<uint64_t> CreateBucketOn(const Client& client, const BucketOptions& bucket);
absl::StatusOr<uint64_t> SetBucket(std::string_view endpoints, const BucketOptions& bucket,
                                   const AdminOptions& options);
// The bucket's keys are gone forever. A later bucket of the same name starts empty.
absl::StatusOr<uint64_t> DropBucket(std::string_view endpoints, std::string_view name, const AdminOptions& options);

// Binds the first members to their stores although those in `without` never start. From then on the cluster state can
// change. A member of `without` that starts after all is bound at that time. Returns the version that holds the
// bindings. FAILED_PRECONDITION: a member of `without` has started, the members are already bound, or the others are no
// majority. UNAVAILABLE: one of the others is missing.
absl::StatusOr<uint64_t> BootstrapWithout(std::string_view endpoints, const std::vector<std::string>& without,
                                          const AdminOptions& options);

// The effect of a recovery, planned or done: the survivors of a lost majority form a new cluster.
struct RecoverView {
  struct OfMember {
    std::string name;
    bool stays = false;
    bool disk_replaced = false;  // it has a new store, without the data of the old one
    uint32_t owned_before = 0;   // partitions
    uint32_t owned_after = 0;
    uint32_t recovering = 0;  // of owned_after: reads count only after a comparison with the other owners
  };
  bool done = false;
  bool begun = false;    // by an earlier command, which this one continues
  uint64_t cluster = 0;  // the new id; 0 before it is done or begun
  uint64_t state_version = 0;
  std::vector<OfMember> members;         // all members of the old cluster
  uint32_t partitions_lost = 0;          // no owner survives: only hints on other members are left
  uint32_t partitions_at_risk = 0;       // the lost owners were enough to acknowledge a write
  std::vector<std::string> unconfirmed;  // survivors that join the new cluster once they meet the others
};

// Forms a new cluster of `survivors`, or of all members that answer if the list is empty. Without `force` it only tells
// the effect. The new cluster refuses all other old members forever. If the call is interrupted, repeat it.
// FAILED_PRECONDITION: a majority answers, a member that answers is not named, another member has a newer state, or
// another recovery has begun. UNAVAILABLE: a survivor does not answer. INVALID_ARGUMENT: no such member.
absl::StatusOr<RecoverView> RecoverCluster(std::string_view endpoints, const std::vector<std::string>& survivors,
                                           bool force, const AdminOptions& options);

// The moves that the present members, weights and zones call for, and the progress of the present moves.
struct PlanView {
  struct OfMember {
    std::string name;
    std::string status;  // member, joining, leaving, removed
    std::string zone;
    uint32_t weight = 0;
    uint32_t owned_before = 0;  // partitions
    uint32_t owned_after = 0;
    uint32_t gains = 0;
    uint32_t gives = 0;
    uint32_t share_permille = 0;  // of all copies, by its weight
    uint64_t data_bytes = 0;      // 0 if it doesn't answer
    uint64_t room_bytes = 0;      // that copies may take on its disk
    uint32_t holds_up = 0;        // partitions whose moves would wait for it, because it doesn't answer
    uint64_t gains_bytes = 0;     // an estimate, in which a together bucket counts by its own size
    uint64_t gives_bytes = 0;
  };
  struct Wait {
    std::string name;
    std::string reason;  // silent, settling, copying, giving-up, no-room, stopped
    uint32_t partitions = 0;
  };
  uint64_t state_version = 0;             // names the plan
  std::string refusal;                    // why there is no plan now; empty if there is one
  uint32_t copies = 0;                    // of single partitions that would move
  std::vector<std::string> broken_rules;  // sentences; a commit needs `force`
  std::vector<std::string> unkept_rules;  // sentences; these were not kept before either
  std::vector<OfMember> members;
  uint32_t planned = 0;  // partitions that are to move, but wait for others
  uint32_t copying = 0;  // that get new owners
  uint32_t ending = 0;   // that have them, while the former owners give up their copies
  std::vector<Wait> waits;
  uint32_t paused = 0;
  // The copies of single partitions that the moves make, as far as the node knows.
  uint32_t copies_begun = 0;
  uint32_t copies_left = 0;           // those of them whose records have not come yet
  uint64_t copy_bytes = 0;            // the average size of one
  std::chrono::milliseconds time{0};  // since the first of them began
  // Partitions that have fewer copies than the members can hold, even after the present moves.
  uint32_t short_of_copies = 0;
  std::chrono::milliseconds time_left{0};  // at the recent pace; 0: unknown
  std::chrono::milliseconds paused_for{0};
  bool paused_longer = false;  // the pause is older than the node's process, and paused_for counts from its start
  uint32_t reordered = 0;      // partitions that would keep their owners, in another order
  bool only_tablets = false;   // the members have their shares of the ring, so the plan can only even out tablets
  uint64_t valid_since = 0;    // versions from this one on name the plan too, since only splits followed; 0: unknown
  // The number of copies that is asked for, and that the plan gives all partitions; 0 if the node doesn't say.
  uint32_t replicas = 0;
  // How many partitions have another number of copies now, by that number.
  std::map<uint32_t, uint32_t> other_replicas = {};
};

absl::StatusOr<PlanView> GetPlan(std::string_view endpoints, const AdminOptions& options);

// One change; each returns the version of the cluster state that holds it. After NOT_FOUND, INVALID_ARGUMENT, ABORTED
// or FAILED_PRECONDITION nothing has changed.
struct TopologyOrder {
  enum class Action : uint8_t {
    kSet,     // the weight, the zone or both of member `name`
    kLeave,   // the next plan gives the partitions of `name` to others
    kStay,    // takes kLeave back
    kCommit,  // begins the moves of the plan `planned`
    kAbort,   // turns the moves back
    // Removes `name`, which is lost for good. FAILED_PRECONDITION without `force`: says what that gives up.
    kRemove,
    kReplace,  // `successor` takes over the partitions of `name`; with `force` those of a lost member
    kPause,    // makes no further copies until kResume
    kResume,
    kPauseSplits,  // cancels the split of a tablet, and begins no other until kResumeSplits
    kResumeSplits,
    // The next plan gives each key `replicas` copies. FAILED_PRECONDITION names the bucket or the members that don't
    // allow it.
    kSetReplicas,
  };
  Action action = Action::kSet;
  std::string name;
  std::optional<uint32_t> weight;
  std::optional<std::string> zone;
  uint64_t planned = 0;  // PlanView::state_version. ABORTED if more than splits have changed the state
  bool force = false;    // although the plan breaks rules, or although data may be lost
  std::string successor;
  uint32_t replicas = 0;
};
absl::StatusOr<uint64_t> ChangeTopology(std::string_view endpoints, const TopologyOrder& order,
                                        const AdminOptions& options);

enum class UpgradeOrder : uint8_t {
  kLook,  // only tell how far it is
  kHold,  // the cluster keeps its release until kResume
  kResume,
  kFinish,  // work by the next release from now on; no member can go back then
};
// Passes the order on to all members that answer. FAILED_PRECONDITION: the upgrade can't be finished yet, or there is
// none. UNAVAILABLE: too few members took part; repeat it.
absl::StatusOr<UpgradeView> OrderUpgrade(std::string_view endpoints, UpgradeOrder order, const AdminOptions& options);

}  // namespace v0
}  // namespace henge
