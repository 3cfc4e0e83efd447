// The messages between clients and nodes and between peers, as plain values. proto/codec encodes them, in
// production and in the simulator alike.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/model/messages/client_op.h"
#include "core/model/messages/list_message.h"
#include "core/model/messages/record_range.h"
#include "core/model/messages/request_items.h"
#include "core/model/messages/vote_message.h"
#include "core/model/ring/record_key.h"
#include "core/model/trees/leaf_diff.h"
#include "core/model/trees/merkle.h"
#include "core/model/versions/context.h"
#include "core/model/versions/dot.h"
#include "core/model/versions/mint.h"
#include "core/model/versions/record_summary.h"

namespace henge {

// ---- Client requests

enum class QuorumMode : uint8_t {
  kSloppy = 0,  // fallbacks may stand in for owners
  kStrict = 1,  // owners only
};

// The choice of one request. Without `has_quorum` the bucket's default holds.
struct Consistency {
  uint32_t quorum = 0;  // R of a read, W of a write
  bool has_quorum = false;
  QuorumMode mode = QuorumMode::kSloppy;
};

class ClientPresence;

struct ClientRequest {
  ClientOp op = ClientOp::kGet;
  std::string bucket = "default";
  std::string key;
  std::string value;    // kPut
  std::string context;  // sealed; empty = none
  // Mutations: none = the node makes one (no retry protection). kGet: the mutation whose value the reply marks.
  OpId op_id;
  bool retry = false;         // the client has sent this op_id before (P8)
  bool if_unchanged = false;  // mutations: refuse with ABORTED if the key has changed since `context` (P65)
  // kPut, kTouch: when the value expires. At most one of the two is given; with neither the bucket's TTL holds.
  int64_t expires_at_ms = 0;       // Unix time; 0 = not given
  std::optional<uint64_t> ttl_ms;  // from the mint on, by the coordinator's clock; 0 = never
  Consistency consistency;
  Duration budget{0};  // time left; 0 = the server's default
  // The client asks no other node if this one refuses. The node then goes on trying until the budget ends. Without it,
  // a node refuses early where another one may do better.
  bool patient = false;
  // Mutations: refuse it from then on, by the clock of the node that gets it. The sender may ask another node then
  // (P8).
  std::optional<MonotonicTime> valid_until = {};

  // For linearizable buckets, as in henge.v1.Request.
  KeyCondition condition = KeyCondition::kNone;
  bool wait = false;
  uint64_t version = 0;
  std::string expected = {};
  int64_t delta = 0;
  uint64_t holder = 0;
  Duration retry_age{0};  // 0 = unknown

  // Of a kQuery, only within its node: two runs at one instant have equal replies.
  bool repeatable = false;
  // Mutations in a shared bucket: the reply waits until so many other sites have it. Only the first node heeds it.
  uint32_t sites = 0;
  // Only within its node: its client, if the front end can tell when that leaves, and since when it could begin (T51).
  std::shared_ptr<const ClientPresence> client = {};
  MonotonicTime ready_at = {};
  // A put or a delete without a context replaces all that the key holds (P50). Such a delete does so in any case.
  bool replace = false;
  // As in henge.v1.Request.
  uint32_t attempt = 0;
  OpId supersedes = {};
  bool keeps_unseen = false;
  bool wants_majority = false;
  // Of a forwarded retry: how many nodes the forwarding node has asked before (P62).
  uint32_t forwarded_before = 0;
  std::vector<RequestItem> items = {};            // kTransact, kGetMany; `key` is that of the first one
  std::shared_ptr<const RangeBounds> range = {};  // kCountRange, kDeleteRange; `key` is the prefix; null = no bounds
};

// Whether the request replaces versions that its client has not named.
inline bool ReplacesAll(const ClientRequest& request) {
  return ReplacesAll(request.op, request.replace, !request.context.empty());
}

// The certainty about a mutation after its reply (P13).
enum class MutationOutcome : uint8_t {
  kApplied = 1,
  kNotApplied = 2,  // failed before the mint: it never takes effect
  kUnknown = 3,     // failed after the mint: it may have taken effect, or may yet
};

// The facts of one request, true at the instant of the reply.
struct ReplyFacts {
  StateVersion state_version;
  uint32_t needed = 0;              // the quorum that was asked for
  uint32_t answered = 0;            // replicas that answered a read in time; owners that a replacing write has seen
  uint32_t stale = 0;               // of those, how many were behind
  uint32_t primaries = 0;           // owners with a durable copy (P10); owners that answered a read
  uint32_t fallbacks = 0;           // nodes with a durable hint for an owner
  uint32_t durable = 0;             // distinct nodes with a durable copy
  bool fallback_available = false;  // whether this cluster can use fallbacks at all
  // No owner answered a sloppy read, touch or replacing put (P14). It saw only what stand-ins hold.
  bool without_owner = false;
  MemberId coordinator;
  bool linearizable = false;  // the bucket is
  bool typed = false;         // likewise
  uint32_t sites = 0;         // other sites that have the write, if the request has named some
  bool partial = false;       // a sloppy read, touch or replacing write has seen fewer than R owners
  bool leased = false;        // a conditional write was made under the key's lease (P43)
  bool snapshot = false;      // a page or a kGetMany in a typed bucket shows one instant (T69)
};

struct ClientReply {
  absl::Status status;
  MutationOutcome outcome = MutationOutcome::kApplied;  // mutations
  std::vector<std::string> values;                      // kGet: live siblings, each op_id once (P8), the newest first
  std::vector<int64_t> expires_at_ms;                   // of each value, 0 = never; empty if none expires
  uint32_t own = 0;    // the place in `values`, from 1, of what the request's op_id wrote; 0 = it is not there
  int64_t now_ms = 0;  // kGet, if a value expires: the node's wall time, from which the time left counts
  // Sealed. kGet: covers `values`, also if there are none. kPut, kDelete: covers the client's context and the new
  // version, and no value that the client has not seen (P52). kTouch, kPersist: covers what the client's did.
  std::string context;
  uint32_t siblings = 0;       // live siblings after the operation, as the coordinator knows them
  int64_t retry_after_ms = 0;  // with RESOURCE_EXHAUSTED
  bool busy_key = false;       // with RESOURCE_EXHAUSTED: there is room for all but conditional mutations of this key
  ReplyFacts facts;
  uint64_t version = 0;  // linearizable buckets, as in henge.v1.Reply
  int64_t number = 0;
  bool may_redo = false;  // as in henge.v1.Reply, like the rest
  bool done = false;
  uint32_t failed_item = 0;
  std::string cursor = {};
  std::vector<ClientReply> results = {};
};

// ---- Peer requests

// Why a record comes to a replica. The log and a disk that fills up care; otherwise all merges are alike (P1).
enum class MergeCause : uint8_t {
  kWrite = 0,
  kHint = 1,
  kReadRepair = 2,
  kExchange = 3,
  kTerm = 4,  // of the node's own voter: a promise, or a record with no new value. It is admitted as a delete is
};

// Asks the replica to merge this whole object into the record (P1). Acked when the result is durable (P11).
struct MergeRequest {
  RecordKey key;
  LayoutEpoch epoch;
  std::string object;           // canonical bytes
  std::optional<Actor> minter;  // the coordinator's actor, for the belt (P7)
  MergeCause cause = MergeCause::kWrite;
  Era era;  // of the partition when the object was read or minted; a merged one has the oldest era of its parts (P21)
  std::optional<RecordBase> base = {};  // of a record that the sender has just minted (P44)
  OpId replacing = {};                  // of a replacing write, whose reply names the other versions (P50); else none
};
struct MergeReply {
  uint64_t minter_counter = 0;  // this replica's vv entry for `minter` after the merge
  // Only a replacing write gets these. `others` covers the merged record, if that holds another version (P50).
  std::optional<Context> others = {};
  bool incomplete = false;  // the record would not count for a read (P15, P24)
};

// Asks for the durable record. If that has the digest `known_digest`, the reply says `same` and leaves out the bytes.
struct ReadRequest {
  RecordKey key;
  LayoutEpoch epoch;
  std::optional<uint64_t> known_digest;  // ObjectDigest of the caller's canonical bytes
  bool from_hints = false;    // instead: the merge of the callee's durable hints for the key, over all targets (P12)
  bool for_exchange = false;  // for anti-entropy, to which a recovering replica answers, too (P15)
  Era era;                    // the caller's: a callee that doesn't know it has an old disk (P24)
  // The caller's Merkle leaf with its record. A callee with an equal one needs no read (P47).
  std::optional<uint64_t> known_leaf = {};
};
struct ReadReply {
  bool found = false;
  bool same = false;
  std::string object;          // canonical bytes, unless !found or same
  std::optional<Mark> mark;    // for explain; local-only, never merged
  uint64_t written_at_ms = 0;  // wall time of the last change here, for explain; 0 = unknown
  Era era;                     // of the object, as in MergeRequest
  // An owner with which the callee has not compared its rebuilt copy. If there is one, no strict read counts this
  // (P15).
  MemberId awaits = {};
  std::optional<uint64_t> leaf = {};  // only of the local replica: a durable leaf that includes just this record
};

// Asks a fallback to keep this whole object for `target`, an owner that did not answer. The fallback merges it into the
// hint that it may have for the target, and acks when the result is durable (P16).
struct HintRequest {
  RecordKey key;
  LayoutEpoch epoch;
  MemberId target;
  std::string object;           // canonical bytes
  std::optional<Actor> minter;  // for the belt (P7)
  uint32_t needed = 1;          // W of the write: so many owners must hold it before the hint may go (P17)
  Era era;                      // as in MergeRequest
  OpId replacing = {};          // as in MergeRequest
};
struct HintReply {
  uint64_t minter_counter = 0;         // the hint's vv entry for `minter` after the merge
  std::optional<Context> others = {};  // as in MergeReply, for all hints of the key
};

// Asks an owner for the lease on a key, which a coordinator needs before it makes a conditional version (P43).
enum class LeaseWish : uint8_t {
  kTake = 1,
  kKeep = 2,  // only if nobody else has had it since
  kEnd = 3,
};
struct LeaseRequest {
  RecordKey key;
  LayoutEpoch epoch;
  LeaseWish wish = LeaseWish::kTake;
  uint64_t holder = 0;  // random, drawn by the coordinator for one mutation
  uint64_t stamp = 0;   // of the version that the holder is about to make
};
struct LeaseReply {
  bool granted = false;
  uint64_t stamp_before = 0;  // the greatest stamp of earlier holders
};

// A client's request that reached a node which is no owner.
struct ForwardRequest {
  ClientRequest request;
  // No owner was reached: the callee coordinates although it is none. In a linearizable bucket: it forwards no further.
  bool as_fallback = false;
};
struct ForwardReply {
  ClientReply reply;
};

// One page of a partition's records, in storage order (segment, bucket id, key), after `cursor` (empty = from the
// start).
struct ScanRequest {
  PartitionId partition;
  LayoutEpoch epoch;
  std::string cursor;      // opaque: storage key of the last record that was returned
  uint32_t bytes_max = 0;  // stop after about this many bytes
  // For anti-entropy. A recovering replica answers, too (P15), and leaves out the records that the caller has.
  bool for_exchange = false;
  Era era = {};                      // as in ReadRequest
  std::vector<uint64_t> known = {};  // the RecordHash of the caller's records after `cursor`, ascending
  BucketId only = {};                // not 0: a client's scan that needs no records of other buckets
  // Instead: the first records of this range, in its order (P56). `cursor`, `known` and `only` are then unused. The
  // reply's cursor is the last key that the page covers.
  std::optional<RecordRange> range = {};
  bool from_hints = false;  // with `range`: the callee's durable hints, one item for each key and target (P57)
};
// The most hashes that one request may name.
inline constexpr size_t kScanKnownMax = size_t{1} << 16;
struct ScannedRecord {
  RecordKey key;
  std::string object;  // canonical bytes
};
struct ScanReply {
  std::vector<ScannedRecord> items;
  std::string cursor;    // where to go on
  bool done = false;     // no record follows
  Era era = {};          // of the objects, as in MergeRequest
  MemberId awaits = {};  // as in ReadReply
};

// ---- Anti-entropy: the trees of the partitions that caller and callee both own, from the top down.

enum class TreeLevel : uint8_t {
  kGroups = 1,    // the XOR of the roots of each kPartitionsOfGroup neighbouring partitions
  kRoots = 2,     // of the groups in `nodes`
  kBranches = 3,  // of the partitions in `nodes`
  kLeaves = 4,    // of the branches in `nodes`, each partition * kTreeBranches + branch
  kRecords = 5,   // of one leaf in `nodes`: partition * kTreeLeaves + segment
};

inline constexpr int kPartitionsOfGroup = 128;
inline constexpr int kPartitionGroups = kPartitionCount / kPartitionsOfGroup;
// The most tree nodes that one request may ask for.
inline constexpr size_t kTreeNodesMax = 256;
// More shards than any node has.
inline constexpr uint32_t kTreeStrideMax = 1024;

struct TreeRequest {
  TreeLevel level = TreeLevel::kGroups;
  // `epoch` stands for the layout of all partitions compared: SharedPartitions::digest (replica/antientropy).
  TreeParameters parameters;
  // The caller compares the partitions of one of its shards: those that are `first` modulo `stride`.
  uint32_t stride = 1;
  uint32_t first = 0;
  uint64_t known = 0;           // kGroups: the XOR of all groups of the caller
  std::vector<uint32_t> nodes;  // ascending
  BucketId after_bucket;        // kRecords: go on after this one, if `after_key` isn't empty
  std::string after_key;
};
struct TreeReply {
  bool same = false;                // kGroups: the XOR of the callee's groups is `known`
  std::vector<uint64_t> hashes;     // the ones asked for, in order; kRoots: of shared partitions only, ascending
  std::vector<LeafRecord> records;  // kRecords, in storage order
  bool done = false;                // kRecords: no record follows
  // kBranches: those of the partitions asked for that the callee recovers. It copies their records by itself.
  std::vector<uint32_t> recovering = {};
};

// The kinds of messages that belong to no partition; the control loop of the peer serves them. Each kind has a codec of
// its own for `body`, with a version.
enum class ControlKind : uint8_t {
  kGossip = 1,      // which members are alive: membership/model/gossip/swim_message.h
  kState = 2,       // agreement on the cluster state
  kLeaves = 3,      // the hashes of some Merkle leaves of a partition: replica/hints/leaf_message.h
  kRecover = 4,     // the recovery of a lost majority: membership/model/agreement/survivor_message.h
  kReap = 5,        // rounds of reaping: replica/reaping/reap_message.h
  kSeek = 6,        // where the next record of a bucket lies: core/model/messages/seek_message.h
  kMoves = 7,       // how far a member is with the moves of partitions: membership/topology/move_report.h
  kLevels = 8,      // which releases a member knows: membership/model/upgrade/level_message.h
  kLosses = 9,      // which copies of a member are whole, and which are lost: core/model/trees/recovery_record.h
  kSignals = 10,    // which watched keys have changed: coordinator/model/signal_message.h
  kChannels = 11,   // messages for subscribers, and which members have any
  kKeyCounts = 12,  // how many keys of a bucket a member holds: coordinator/census/key_census.h
  kCaches = 13,     // which keys of a cache a member holds: sequencer/model/cache/cache_message.h
  kSwaps = 14,      // a bucket that gives way to a successor: sequencer/model/swaps/swap_message.h
  kSites = 15,      // the work of the members for other sites: sites/model/member_message.h
};
struct ControlRequest {
  ControlKind kind = ControlKind::kGossip;
  std::string body;
};
struct ControlReply {
  std::string body;
};

using PeerRequest = std::variant<MergeRequest, ReadRequest, ForwardRequest, ScanRequest, ControlRequest, HintRequest,
                                 TreeRequest, LeaseRequest, VoteRequest, ListRequest>;
using PeerReply = std::variant<MergeReply, ReadReply, ForwardReply, ScanReply, ControlReply, HintReply, TreeReply,
                               LeaseReply, VoteReply, ListReply>;

// 64-bit digest of canonical object bytes.
uint64_t ObjectDigest(std::string_view canonical_bytes);

}  // namespace henge
