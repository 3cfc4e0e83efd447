// Runs the jobs of typed buckets on this node (docs/internals/design/0070-typed-buckets.md).
//
// Owned by the Sequencer, on its loop. A job runs in one step once its keys are loaded. It is answered once a majority
// of the replicas has all that the job has read and written. So a job waits only for its own keys (T37).
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "redis/command_spec.h"
#include "sequencer/model/batch_log.h"
#include "sequencer/model/bucket_work.h"
#include "sequencer/model/swaps/copy_tracker.h"
#include "sequencer/model/swaps/cross_slot_log.h"
#include "sequencer/typed/batch_events.h"
#include "sequencer/typed/job_keyspace.h"
#include "sequencer/typed/tenure_table.h"
#include "sequencer/typed/typed_job.h"
#include "sequencer/waiters/waiting_lines.h"

namespace henge {

struct MergedRange;

class TypedSequencer {
 public:
  TypedSequencer(SequencerCore& core, TermTable& terms, size_t loaded_bytes_max)
      : core_(core), keys_(core.env.executor, loaded_bytes_max), tenures_({core, terms, keys_, tasks_}) {
    core.voter.caches().OnPagesFreed([this](const RecordKey& key) { keys_.Unload(key); });
  }
  ~TypedSequencer() {
    core_.voter.caches().OnPagesFreed(nullptr);
    page_memory_.Stop();
  }

  // Runs the job, and fills in the reply by the call's deadline. The reply is FAILED_PRECONDITION if the job could only
  // run without a majority, and the sender has not allowed that. A call that waits for a blocked command's turn is held
  // until `listen_until`.
  Task<void> Run(SequencedCallPtr call, MonotonicTime listen_until = {});
  // Drops the blocked commands of the partitions that this node has stopped serving, which makes their senders ask
  // again. If `bucket_has_gone`, it drops all blocked commands, so that they find the bucket's replacement at once.
  void CheckWaiters(bool bucket_has_gone = false);
  // Frees the memory of the keys in dropped buckets and former tablets, in the background.
  void UnloadDropped();

  void OnWrite(const RecordKey& key, const Object& record);
  void OnArrival(const RecordKey& key, const Object& record);
  void UseMemory(std::shared_ptr<CollectionMemory> memory) { keys_.UseMemory(std::move(memory)); }
  void UseRoute(BatchEvents::Route route) { events_.UseRoute(std::move(route)); }
  // Calls `done` with OK once no job begun so far can still change a key of these tablets. The exception is a batch
  // that a replica has received but not yet applied.
  void AwaitQuiet(const TabletMap& tablets, absl::AnyInvocable<void(absl::Status)> done);
  // Calls `done` with OK once this node is the partition's sequencer, and the outcome of every batch of earlier
  // sequencers is decided.
  void AwaitSettled(PartitionId partition, absl::AnyInvocable<void(absl::Status)> done);
  void HeedCopies(CopyTracker* copies) { copies_ = copies; }
  BucketWork& work() { return work_; }
  CrossSlotLog& cross_slot_log() { return cross_slot_log_; }
  TenureTable& tenures() { return tenures_; }
  size_t loaded_bytes() const { return keys_.bytes(); }
  size_t largest_bytes() const { return keys_.largest_bytes(); }
  size_t collection_bytes_max() const { return keys_.collection_bytes_max(); }
  size_t waiters() const { return lines_.size(); }

 private:
  static constexpr size_t kIdleRunBytesMax = size_t{4} << 20;
  static constexpr size_t kPageMemoryBytes = size_t{64} << 20;

  using Job = TypedJob;
  using Stage = TypedJob::Stage;
  // Tracks which of a run's keys have blocked commands waiting for them.
  struct AwaitedUses {
    size_t checked = 0;
    std::vector<const LoadedKey*> keys;
    const CommandSpec* writer = nullptr;  // The first command that has changed one of these keys.
  };

  // Each of these waits ends by TypedJob::BeginBy() at the latest.
  Task<absl::Status> Await(StatusCompletion completion, const Job* job);
  Task<absl::Status> FindTenure(Job* job);
  Task<absl::Status> FindEarlierAttempt(Job* job);
  Task<absl::Status> LoadKeys(Job* job);
  // Waits for whatever has kept the job from running, according to its stage.
  Task<absl::Status> AwaitNextRun(Job* job);

  absl::Status CheckAlone(const SequencedCall& call) const;
  absl::Status CheckMayRun(const Job& job) const;
  // Gives the job the stored result of its earlier attempt, if that attempt ran during this node's current Tenure.
  void FindRunOfTenure(Job* job);
  void NoteIdleRun(const Job& job);
  // Runs the job if it can. The job's stage then says whether it has run, or what it lacks.
  absl::Status TryToRun(Job* job);
  void RunJob(Job* job, CommandRunner& runner, JobKeyspace& keys);
  // Keeps the run's changes and ends the job, or undoes the run and notes what it has lacked.
  absl::Status KeepOrUndo(Job* job, JobKeyspace& keys);
  Task<absl::Status> RemoveOverdueFields(Job* job);
  void EndRun(Job* job, JobKeyspace& keys);
  // Runs the job and returns true if it is a FLUSHDB of a cache, which the dispatcher sends to each partition.
  bool FlushesCache(Job* job);
  // Puts the changes of a run into the open batch. Returns whether a key of the run has yet to reach a majority.
  bool KeepRun(Job* job, JobKeyspace& keys);
  void RunCommands(const Job& job, CommandRunner& runner, JobKeyspace& keys, JobResult* result);
  void NoteIfCrossed(const CommandJob& job, size_t command, const JobKeyspace& keys);
  void Reply(Job* job, const absl::Status& status);

  // ---- Swaps and splits, in typed_copies.cc.
  // Returns whether the job's keys are paused or have moved elsewhere. Such a job ends without an effect (T47, T60).
  bool NeedsSuccessor(const Job& job) const;
  // Returns how long a writing client must wait, so that background work can catch up: the copying of its keys to a new
  // bucket or tablet (T61), or the collection of tombstones.
  Duration DelayOfWriter(const Job& job, const JobKeyspace& keys);
  // Returns about how many records the run has changed.
  static size_t RecordsOf(const Job& job, const JobKeyspace& keys);
  // Returns the bucket's throttle, or null unless the job writes to a bucket with many dead records.
  WriteThrottle* ThrottleOf(const Job& job) const;
  // Refuses a run whose writes would have to wait too long for tombstone collection to catch up. Notes in `job` when
  // its client may try again.
  absl::Status CheckThrottle(Job* job, const JobKeyspace& keys) const;
  // Returns how many of the job's commands one run may begin.
  size_t CommandsMax(const Job& job) const;
  Task<void> UnloadUntilNoneIsLeft();
  Task<void> Settle(PartitionId partition, absl::AnyInvocable<void(absl::Status)> done);

  // ---- The timers of expiries, in typed_expiry.cc.
  void TimeExpiry(const JobKeyspace::Use& use, int64_t now_ms);
  using ExpiringPlace = std::pair<PartitionId, BucketId>;
  Task<void> Expire(ExpiringPlace place);

  // ---- Cuts (consistent sets of changes) from other sites, in typed_cuts.cc.
  Task<void> TakeCut(Job* job);
  Task<absl::Status> AwaitCut(Job* job);

  // ---- Ranges, in sequencer/ranges/typed_ranges.cc.
  // Sets the stage of a job that asks for a range: kNew if it may run, and otherwise what it lacks.
  absl::Status CheckRange(Job* job) const;
  Task<absl::Status> DraftRange(Job* job);
  Task<absl::Status> FillDraft(Job* job, uint32_t bytes_max);
  Task<absl::Status> AddToDraft(Job* job, const Bucket* bucket, const MergedRange* stored);
  static void RunRange(const Job& job, JobKeyspace& keys);

  // ---- Long jobs, in typed_long_jobs.cc.
  Task<absl::Status> RunLong(Job* job);
  Task<absl::Status> RunInSlices(Job* job);
  absl::Status CheckLongRun(const Job& job) const;
  void EndLongTurn(Job* job);
  size_t LoadedBytesMax(const Job& job) const;
  // Tells the replicas regularly that this sequencer is alive, for as long as `busy` lives, so that they don't elect
  // another one.
  Task<void> ConfirmWhileBusy(KeyLoaderPtr loader, std::weak_ptr<void> busy);

  // ---- Blocking commands, in typed_waits.cc.
  // Adds the job's blocked command to the queues of its keys, renews its places there, or removes it. Ends the job,
  // unless the command must now run.
  Task<absl::Status> StandInLine(Job* job, MonotonicTime listen_until);
  void WakeWaitersOf(const RecordKey& record);
  bool EnterLines(const Job& job, const CommandJob& commands);
  Task<void> ConfirmWhileAwaited(PartitionId partition);
  bool MightEnd(PartitionId partition, const CommandJob& job);
  bool EndsWithoutTurn(Job* job);
  void EndWithoutEffect(Job* job, JobResult result);
  JobResult RunBlocking(const Job& job, CommandRunner& runner, JobKeyspace& keys);
  // Adds a newly blocked command to the queues of its keys. If the queues are full, undoes the run and makes `result`
  // an error.
  void TakePlace(const Job& job, JobKeyspace& keys, JobResult* result);
  // Returns whether the run has used a key that is reserved for a blocked command. The job then lets that command go
  // first.
  bool GivesWay(Job* job, const JobKeyspace& keys);
  Task<absl::Status> AwaitFreeKey(Job* job);
  Task<absl::Status> AwaitUntil(StatusCompletion completion, MonotonicTime until);
  void TellLines(Job* job, const JobKeyspace& keys, const JobResult& result);
  // Returns whether the job must end before its command at index `next`, so that blocked commands see the changes made
  // so far.
  bool WaitersComeFirst(const CommandJob& job, size_t next, const JobKeyspace& keys, AwaitedUses* awaited) const;

  SequencerCore& core_;
  LoadedKeys keys_;
  TenureTable tenures_;
  BatchLog idle_runs_{core_.env.clock.Now(), kIdleRunBytesMax};  // Remembers the forwarded writes that changed nothing.
  WaitingLines lines_{core_.env.executor, core_.env.clock,
                      [this](PartitionId partition, const CommandJob& job) { return MightEnd(partition, job); }};
  std::set<PartitionId> awaited_;  // The partitions for which ConfirmWhileAwaited() is running.
  // The keys whose timers have fired. An Expire() task runs for each partition and bucket in this map.
  std::map<ExpiringPlace, std::deque<std::string>> expiring_;
  BatchEvents events_{core_};
  ReadBudget page_memory_{core_.env.clock, core_.env.executor, kPageMemoryBytes};  // Bounds the pages of ranges.
  CrossSlotLog cross_slot_log_;
  BucketWork work_;
  CopyTracker* copies_ = nullptr;
  bool unloads_ = false;  // True while UnloadUntilNoneIsLeft() is running.
  // True while a long job is running. Only one runs at a time, which limits the memory that long jobs use.
  bool runs_long_job_ = false;
  StatusCompletions awaiting_long_turn_;
  TaskScope tasks_;  // Declared last, so that its coroutines are destroyed before the members they use.
};

}  // namespace henge
