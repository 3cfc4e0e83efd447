// Serves scans: they return the live records of a bucket from the whole cluster, in ring order and page by page.
//
// Runs on the node's control loop. For each partition, a read quorum of owners sends a page each, and the pages are
// merged. So a scan shows what quorum reads of its keys would show at that time. It reads as many partitions ahead as
// will probably fill the page. If a partition has no matching record, the owners name the next partition that has one.
// So a scan for a prefix without keys needs only a few messages.
//
// A page ends before a partition of which too few owners answer. If that is the first partition of the page, a patient
// scan asks again until its deadline. Any other scan fails at once, because its client can ask another node.
#pragma once

#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "coordinator/pacing/admission.h"
#include "coordinator/replica_caller.h"
#include "coordinator/scan/scan_cursor.h"
#include "coordinator/scan/scan_merge.h"
#include "core/model/ring/ring.h"
#include "core/runtime/clock.h"
#include "core/runtime/executor.h"
#include "core/runtime/task_scope.h"
#include "redis/model/types/typed_value.h"
#include "replica/model/eras.h"

namespace henge {

struct ScanSettings {
  int scans_max = 16;     // at the same time; others wait for their turn
  int waiting_max = 256;  // more are RESOURCE_EXHAUSTED
  int window_max = 256;   // partitions that are read at once
  // The size of the answers that all scans together may wait for. A scan always reads one partition, and more if they
  // fit.
  size_t read_bytes_max = size_t{512} << 20;
  uint32_t bytes_default = uint32_t{1} << 20;
  uint32_t bytes_max = uint32_t{2} << 20;  // a page ends once it has as much
  Duration budget_default = std::chrono::seconds(10);
  Duration budget_max = std::chrono::seconds(60);
};

struct ScanQuery {
  std::string bucket;
  std::string cursor;  // sealed; empty = from the start of the ring
  std::string prefix;
  uint32_t bytes_max = 0;  // 0 = the default
  uint32_t quorum = 0;
  bool has_quorum = false;  // else the bucket's R
  bool patient = false;     // the client asks no other node
  Duration budget{0};       // 0 = the default
  bool strict = false;      // only owners count that a strict read would count (P15)
  // Also show linearizable and typed keys that have expired by this node's clock. Only their sequencer knows for sure.
  bool with_expired = false;
  // Leave out values, fields and contexts. `bytes_max` then bounds what is read of the bucket, with its deleted keys.
  bool keys_only = false;
  bool any_owner = false;    // unless the scan is strict, fewer owners than the quorum will do if no more answer
  bool reads_pages = true;   // else the fields of a hash with pages are omitted
  bool of_majority = false;  // without `has_quorum`: a majority of the owners, whatever the bucket's R is
  ScanPart part = {};
};

struct ScanRecord {
  std::string key;
  std::vector<std::string> values;
  std::vector<int64_t> expires_at_ms;  // of each value, 0 = never; empty if none expires
  std::string context;
  uint64_t version = 0;  // in a linearizable bucket
  // In a typed bucket. A string has one value. A collection has none, but may have one expiry.
  KeyType type = KeyType::kNone;
  std::vector<std::pair<std::string, std::string>> fields = {};  // of a hash: all, or none
  bool members_omitted = false;  // a collection without its `fields`, or a string without its value
};

struct ScanResultPage {
  std::vector<ScanRecord> records;
  std::string cursor;  // sealed
  bool done = false;
  uint32_t partitions_done = 0;
  int64_t now_ms = 0;          // if a value expires: this node's wall time, from which the time left counts
  uint32_t segments_done = 0;  // as RingSegmentOf() counts them
  bool below_quorum = false;   // see ScanQuery::any_owner
  bool passed_others = false;  // the page of a together bucket has ended among the records of another one
};

class ScanCoordinator {
 public:
  // `loop` is the one that runs this object.
  ScanCoordinator(ScanSettings options, MemberId self, Clock& clock, Executor& loop, ReplicaCaller& replicas,
                  RingPtr ring);

  // `done` runs once, on the loop. If the time runs out, the page has the records that were read until then, if there
  // are any. Errors: INVALID_ARGUMENT, NOT_FOUND (bucket), RESOURCE_EXHAUSTED, DEADLINE_EXCEEDED, and UNAVAILABLE if
  // too few owners of a partition answered.
  using Done = absl::AnyInvocable<void(absl::StatusOr<ScanResultPage>)>;
  void Run(ScanQuery query, Done done);

  // Later scans use `ring`.
  void UpdateRing(RingPtr ring) { ring_ = std::move(ring); }

  // Scans name this node's eras from now on, so that an owner with an older copy refuses them (P24). `eras` has one
  // entry for each partition, and outlives this object.
  void HeedEras(const std::vector<PartitionEras>* eras) { eras_ = eras; }

  // `read` gets a hash from its sequencer. A scan needs that if the hash changes while its pages are read. Without it,
  // such a scan is UNAVAILABLE.
  using HashReader =
      std::function<Task<absl::StatusOr<TypedValue>>(std::string bucket, std::string key, Duration budget)>;
  void ReadBusyHashesWith(HashReader read) { read_busy_hash_ = std::move(read); }

  // Refuses new scans. `idle` runs when the last one has been answered.
  void Drain(Closure idle);

 private:
  using PageResult = absl::StatusOr<MergedPage>;
  // The merged answers of a partition's owners, with the share of reading_ that they use.
  struct Reading {
    Admission::Ticket room;
    PageResult page;
    bool below_quorum = false;
  };
  struct Scan;
  struct Answers {
    std::vector<std::pair<MemberId, PeerReply>> replies;
    std::string failures;  // who failed, and why
  };

  absl::StatusOr<Scan> Check(ScanQuery query) const;
  Task<void> Serve(Scan scan, Done done);
  // Waits for a free place and takes it. An error if the deadline comes first.
  Task<absl::Status> TakePlace(MonotonicTime deadline);
  void LeavePlace();
  // Takes a place and calls ReadPage. Repeats that after a failure if the scan is patient. Other scans use the place
  // during the pauses.
  Task<absl::StatusOr<ScanResultPage>> ReadPatiently(Scan scan);
  // Gives the scan the bucket's present tablets, once none of them is paused (T58).
  Task<absl::Status> EnterTablet(Scan* scan);
  Task<absl::StatusOr<ScanResultPage>> ReadPage(Scan scan);
  // The same for a bucket that lists its tablets.
  Task<absl::StatusOr<ScanResultPage>> ReadTabletPage(Scan scan);
  void EndPage(const Scan& scan, ScanCursor at, ScanResultPage* page) const;
  // How many partitions a page reads at first.
  int FirstWindow(const Scan& scan) const;
  // Whether the last call to `member` was answered, or failed long ago.
  bool Works(MemberId member) const;
  // Asks `needed` owners of `partition`, and another one for each that fails. Returns fewer replies only if no owner is
  // left. With `strict`, the page of an unconfirmed copy is a failure. With `any_owner`, owners that were silent just
  // now
  // are left out.
  Task<Answers> AskOwners(RingPtr ring, PartitionId partition, PeerRequest request, size_t needed,
                          MonotonicTime deadline, bool strict, bool any_owner);
  // Asks the scan's quorum for a ScanRequest or a ReadRequest, until the replies are of one era.
  Task<absl::StatusOr<Answers>> AskQuorum(const Scan* scan, PartitionId partition, PeerRequest request);
  // The next partition to read, `from` or a later one. A quorum of the owners of each skipped partition has said that
  // it has no matching record.
  Task<int> PassOver(Scan scan, int from);
  // May outlast a page that fails.
  Task<void> ReadPartition(Scan scan, PartitionId partition, std::string cursor, Admission::Ticket room,
                           Completion<Reading> result);
  // None if a client would see no value.
  std::optional<ScanRecord> Show(const Scan& scan, const MergedRecord& record, int64_t now_ms) const;
  // Adds the live records of `merged` to `page`, and their size to `bytes`. If the page has no room for one, `merged`
  // is made to end before it.
  void Take(const Scan& scan, MergedPage& merged, ScanResultPage* page, size_t* bytes) const;

  // ---- Hashes with pages (scan_hashes.cc). The pointers last until the task has ended.

  // Gives the hashes of `page` their fields, unless they have too many. The page may then end earlier.
  Task<absl::Status> FillHashes(const Scan* scan, ScanResultPage* page);
  // The key's value at one instant. None if it is a hash that is too large.
  Task<absl::StatusOr<std::optional<TypedValue>>> ReadWhole(const Scan* scan, RecordKey key);
  // Reads so many records of a collection at once, each from a quorum. Page 0 is the head.
  Task<absl::StatusOr<std::vector<Object>>> ReadRecords(const Scan* scan, RecordKey head, uint32_t first,
                                                        uint32_t count);
  Task<void> ReadRecord(const Scan* scan, RecordKey key, Completion<absl::StatusOr<Object>> result);

  const ScanSettings options_;
  Admission reading_{std::numeric_limits<int>::max(), options_.read_bytes_max};
  const MemberId self_;
  std::map<MemberId, MonotonicTime> failed_at_;     // the last failure of members that have not answered since
  std::map<MemberId, MonotonicTime> silent_until_;  // of those that let a call time out
  Clock& clock_;
  Executor& loop_;
  ReplicaCaller& replicas_;
  RingPtr ring_;
  const std::vector<PartitionEras>* eras_ = nullptr;
  HashReader read_busy_hash_;
  size_t partition_bytes_ = 0;  // what a partition of the last page held on average; 0: unknown
  bool draining_ = false;
  int scans_ = 0;   // those that wait included
  int places_ = 0;  // taken
  std::deque<Completion<absl::Status>> waiting_;
  Closure idle_;
  TaskScope tasks_;
};

}  // namespace henge
