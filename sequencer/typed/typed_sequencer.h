// Runs the jobs of typed buckets on this node (docs/design/0070-typed-buckets.md).
//
// Owned by the Sequencer, on its loop. A job runs in one step once its keys are loaded, and is answered once a majority
// has all that it has read and written. So a job waits for no keys but its own (T37).
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "commands/command_spec.h"
#include "core/model/types/batch_log.h"
#include "sequencer/typed/batch_events.h"
#include "sequencer/typed/job_keyspace.h"
#include "sequencer/typed/tenure_book.h"
#include "sequencer/waiters/waiting_lines.h"

namespace henge {

class TypedSequencer {
 public:
  TypedSequencer(SequencerCore& core, TermBook& terms, size_t loaded_bytes_max)
      : core_(core), keys_(core.env.executor, loaded_bytes_max), tenures_({core, terms, keys_, tasks_}) {}

  // Ends by the call's deadline. FAILED_PRECONDITION: it could run alone, but the sender has not allowed that.
  // The listener of a blocked command waits until `listen_until`.
  Task<ClientReply> Run(SequencedCallPtr call, MonotonicTime listen_until = {});
  // Sends away the waiters of the partitions that this node has stopped serving.
  void CheckWaiters();

  void OnWrite(const RecordKey& key, const Object& record);
  void UseMemory(std::shared_ptr<CollectionMemory> memory) { keys_.UseMemory(std::move(memory)); }
  void UseRoute(BatchEvents::Route route) { events_.UseRoute(std::move(route)); }
  TenureBook& tenures() { return tenures_; }
  size_t loaded_bytes() const { return keys_.bytes(); }
  size_t waiters() const { return lines_.size(); }

 private:
  static constexpr size_t kIdleRunBytesMax = size_t{4} << 20;

  struct Job {
    SequencedCallPtr call;
    CommandJob commands;
    KeyLoaderPtr loader;
    // The same in each run, so that a script asks for the same keys again.
    int64_t now_ms = 0;
    uint64_t seed = 0;
    std::vector<LoadedKeyPtr> held;
    std::optional<std::string> result;     // encoded; empty: it was not kept
    std::vector<ChannelMessage> messages;  // of a read: they go with its reply
    std::optional<Ending> committed;
    bool wrote = false;
    std::shared_ptr<void> cache_room;  // that its writes will take

    std::shared_ptr<void> claim;     // until a claim has run
    std::optional<Ending> key_free;  // it has met a key that is reserved for a waiter
    std::optional<MonotonicTime> gives_way_until;
    std::vector<Ending> served;  // the waiters for the keys that it has changed

    MonotonicTime BeginBy() const {
      return std::min(call->deadline, call->request.valid_until.value_or(call->deadline));
    }
    // The end of a pause of at most `most`, after which there is still time to begin.
    MonotonicTime PauseUntil(MonotonicTime now, Duration most) const {
      return now + std::min(most, (BeginBy() - now) * 3 / 4);
    }
    bool Is(WaitStep step) const { return commands.wait.has_value() && commands.wait->step == step; }
    WaiterId waiter() const { return {call->key.partition, commands.wait->sender, commands.wait->number}; }
    std::optional<WaiterId> claimant() const { return Is(WaitStep::kClaim) ? std::optional(waiter()) : std::nullopt; }
    void EndAtOnce(const JobResult& reply) {
      result = reply.Encode();
      committed.emplace().Set(absl::OkStatus());
    }
  };
  // The keys of a run that have waiters.
  struct AwaitedUses {
    size_t checked = 0;
    std::vector<const LoadedKey*> keys;
    const CommandSpec* writer = nullptr;  // the first command that has changed one
  };

  // All of these end by the time from which the job must not begin.
  Task<absl::Status> Await(Ending ending, const Job* job);
  Task<absl::Status> FindTenure(Job* job);
  Task<absl::Status> FindEarlierAttempt(Job* job);
  Task<absl::Status> LoadKeys(Job* job);

  absl::Status CheckAlone(const SequencedCall& call) const;
  absl::Status CheckMayRun(const Job& job) const;
  // Sets `result` if this tenure has run the job before.
  void FindRunOfTenure(Job* job);
  void NoteIdleRun(const Job& job);
  // Sets `committed`, unless keys have to be loaded first, or waiters come first.
  absl::Status TryToRun(Job* job);
  // The dispatcher sends FLUSHDB to each partition of a cache. Returns whether this is such a job.
  bool FlushesCache(Job* job);
  // Puts the changes of a run into the open batch. Returns whether a key of the run has yet to reach a majority.
  bool KeepRun(Job* job, JobKeyspace& keys);
  JobResult RunCommands(const CommandJob& commands, JobKeyspace& keys);
  void TimeExpiry(const JobKeyspace::Use& use, int64_t now_ms);
  Task<void> Expire(RecordKey key, JobDatabase database);
  ClientReply ReplyTo(Job* job, const absl::Status& status);

  // ---- Blocking commands, in typed_waits.cc.
  // Sets `committed`, unless the job has to run.
  Task<absl::Status> StandInLine(Job* job, MonotonicTime listen_until);
  bool EnterLines(const Job& job, const CommandJob& commands);
  Task<void> ConfirmWhileAwaited(PartitionId partition);
  bool MightEnd(PartitionId partition, const CommandJob& job);
  bool EndsWithoutTurn(Job* job);
  void EndWithoutEffect(Job* job, const JobResult& result);
  JobResult RunBlocking(const Job& job, JobKeyspace& keys);
  // Undoes the run if there is no room.
  void TakePlace(const Job& job, JobKeyspace& keys, JobResult* result);
  // Whether the run has used a reserved key. Then it sets `key_free`.
  bool GivesWay(Job* job, const JobKeyspace& keys);
  Task<absl::Status> AwaitFreeKey(Job* job);
  Task<absl::Status> AwaitUntil(Ending ending, MonotonicTime until);
  void TellLines(Job* job, const JobKeyspace& keys, const JobResult& result);
  // Whether the job has to end before its command `next`.
  bool WaitersComeFirst(const CommandJob& job, size_t next, const JobKeyspace& keys, AwaitedUses* awaited) const;

  SequencerCore& core_;
  LoadedKeys keys_;
  TenureBook tenures_;
  BatchLog idle_runs_{core_.env.clock.Now(), kIdleRunBytesMax};  // the writes of other nodes that changed nothing
  WaitingLines lines_{core_.env.executor, core_.env.clock,
                      [this](PartitionId partition, const CommandJob& job) { return MightEnd(partition, job); }};
  std::set<PartitionId> awaited_;  // ConfirmWhileAwaited runs for these
  BatchEvents events_{core_};
  TaskScope tasks_;  // last: its frames go before what they refer to
};

}  // namespace henge
