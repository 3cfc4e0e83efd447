// A node's part in backups and restores (docs/internals/design/0040-backup.md).
//
// Owned by the process; it ends before the node and the stores do. Serve() and Look() may be called on any thread; the
// rest runs on the control loop, and blocking work on a worker. One piece of work at a time. The caller has to look at
// it now and then: work that nobody asks about stops, and leaves nothing half done.
//
// The folder of the backups may lie on a network, and hang. Then only the worker hangs with it. Callers get an answer
// when the service closes, and the node can end without the worker.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/runtime/batch_worker.h"
#include "core/runtime/environment.h"
#include "core/runtime/task_scope.h"
#include "core/runtime/term_fence.h"
#include "node/backup/backup_note.h"
#include "node/backup/backup_order.h"
#include "node/shards/node.h"
#include "storage/backup/backup_archive.h"
#include "storage/backup/backup_reader.h"
#include "storage/hints/hint_store.h"
#include "storage/records/store_engine.h"

namespace henge {

class BackupService {
 public:
  // All references outlive it. `home` is the control loop's.
  struct Parts {
    Node& node;
    StoreEngine& engine;
    HintStore& hints;
    ShardEnvironment home;
    WorkerFactory& workers;
  };
  BackupService(std::unique_ptr<BackupArchive> archive, Parts parts);
  ~BackupService();
  BackupService(const BackupService&) = delete;
  BackupService& operator=(const BackupService&) = delete;

  // `done` runs on the control loop: with an error if the step failed, or if its work can't begin.
  using Done = absl::AnyInvocable<void(absl::Status)>;
  void Serve(BackupOrder order, Done done);

  // The last work, and the parts in this node's folder: none without a name, all with an empty one. Only a look without
  // a name keeps the work going.
  struct View {
    std::vector<BackupPart> parts;
    std::optional<BackupWork> work;
    RingPtr ring = nullptr;  // of this node
  };
  using Seen = absl::AnyInvocable<void(absl::StatusOr<View>)>;
  void Look(std::optional<std::string> name, Seen seen);

  // From now on each call gets UNAVAILABLE, also one that waits. The present work ends soon. Any thread.
  void Close();
  // Waits for the worker, which may hang for ever. After Close(), and not on a loop.
  void Stop() { worker_->Stop(); }
  // Whether the worker reads the node's stores. After Close() it doesn't begin to.
  bool uses_stores() const { return uses_stores_; }
  const BackupFigures& figures() const { return note_.figures(); }

 private:
  struct Restoring;
  struct Sending;

  // Runs `work` on the worker; the result arrives on the control loop.
  template <class Result>
  Completion<Result> Do(absl::AnyInvocable<Result()> work);

  // Notes a caller that waits. None: it has its answer.
  std::optional<uint64_t> Enter(Seen answer);
  // Does nothing for a caller that has its answer.
  void Answer(uint64_t call, absl::StatusOr<View> with);

  Task<void> Handle(BackupOrder order, uint64_t call);
  Task<absl::Status> Begin(BackupOrder order);
  Task<void> Show(std::optional<std::string> name, uint64_t call);
  Task<absl::Status> Hold(BackupOrder order);
  Task<void> DropHeld(uint64_t number);
  void DropLinks();
  // Runs `link` on the worker unless the service is closed.
  Completion<absl::Status> Link(absl::AnyInvocable<absl::Status()> link);
  Task<absl::Status> Take(BackupOrder order);
  // Links the records, and notes in `head` which batches they have (T52).
  Task<absl::Status> LinkRecords(BackupManifest* head);
  void EndCut();
  Task<absl::Status> BeginCheck(BackupOrder order);
  Task<absl::Status> BeginRestore(BackupOrder order);
  // Does all of it, paced as other background work, unless its command goes or stops it.
  Task<absl::Status> DoSlices(std::shared_ptr<SlicedWork> sliced);
  Task<void> Copy(std::shared_ptr<PartWriter> writer, uint64_t number, int64_t begun_ms);
  Task<void> Compare(std::shared_ptr<SlicedWork> comparison);
  Task<void> Restore(std::shared_ptr<Restoring> restoring);

  absl::Status CheckState(StateVersion wanted) const;
  BackupManifest HeadOf(const BackupOrder& order) const;
  // An error if the routes don't fit the buckets of the backup and of this cluster.
  absl::Status FindRoutes(const BackupOrder& order, Restoring* restoring) const;
  // The records of `page` as the owners get them.
  std::vector<Sending> ToSend(const Restoring& restoring, std::vector<BackupReader::Record> records);
  // Whether a delete of the key may have been erased in a tablet that the bucket has given up since the backup.
  bool MayHaveReaped(const Restoring& restoring, const Bucket& then, const Bucket& now, std::string_view key) const;
  Task<absl::Status> Send(std::vector<Sending> records, TermFence* fence);
  // Sends them again if a tablet splits meanwhile, since its last changes may have been copied without them (T58).
  // `absent` says for the keys whose pages were sent whether they had no record then.
  Task<absl::Status> Deliver(const Restoring* restoring, std::vector<BackupReader::Record> records,
                             std::map<RecordKey, bool>* absent, TermFence* fence);
  // Finds out which of the keys that may be undeleted have no record, and adds them all to `absent`.
  Task<absl::Status> FindAbsent(const std::vector<Sending>* records, std::map<RecordKey, bool>* absent);
  Task<absl::Status> EndOutdatedTerms(TermFence* fence);
  // One round of calls to all holders that may lack a record.
  Task<void> SendOnce(std::shared_ptr<std::vector<Sending>> all, bool stale);
  void SendTo(const std::shared_ptr<std::vector<Sending>>& all, size_t index, MemberId holder,
              const std::shared_ptr<size_t>& open, Completion<bool> ended);
  // Whether enough holders have the record.
  bool IsSafe(const Sending& record) const;

  // These add damaged records, and partitions that can't be read, to the report of the present work.
  void NoteDamaged(uint64_t records, const std::vector<PartitionId>& partitions);
  void NoteUnreadable(const std::vector<PartitionId>& partitions);

  void BeginWork(const BackupOrder& order);
  void EndWork(absl::Status status);
  // CANCELLED if nobody has asked about the work for long.
  absl::Status CheckAsked() const;
  // Waits as long as the other background work asks for.
  Task<void> Pace(uint64_t bytes);
  int64_t WallMs() const { return parts_.home.clock.WallNow().time_since_epoch().count(); }

  const std::unique_ptr<BackupArchive> archive_;
  const Parts parts_;
  BackupNote note_;
  std::unique_ptr<BatchWorker> worker_;
  std::atomic<bool> closed_ = false;
  std::atomic<bool> uses_stores_ = false;
  std::map<uint64_t, Seen> waiting_;  // the callers without an answer
  uint64_t last_call_ = 0;
  bool busy_ = false;      // a step or work is under way
  std::string busy_with_;  // the name of its backup
  std::optional<BackupWork> work_;
  MonotonicTime asked_at_;
  bool stopping_ = false;  // the present work is to end
  uint64_t held_ = 0;      // number of the backup whose hints lie in the scratch folder; 0 = none
  std::string held_name_;
  StateVersion held_in_;
  MonotonicTime held_until_;
  std::vector<PartitionId> held_pending_;  // may lack acknowledged batches, which no majority was there to settle
  bool cuts_ = false;                      // the shards follow their batches
  std::vector<PartitionId> held_unsure_;   // were still being copied when they began to
  TaskScope tasks_;
};

}  // namespace henge
