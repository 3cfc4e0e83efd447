// Runs the jobs of typed buckets on this node (docs/design/0070-typed-buckets.md).
//
// Owned by the Sequencer, on its loop. A job runs in one step once its keys are loaded, and is answered once a majority
// has all that it has read and written. So a job waits for no keys but its own (T37).
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "sequencer/typed/job_keyspace.h"
#include "sequencer/typed/tenure_book.h"

namespace henge {

class TypedSequencer {
 public:
  TypedSequencer(SequencerCore& core, TermBook& terms, size_t loaded_bytes_max)
      : core_(core), keys_(core.env.executor, loaded_bytes_max), tenures_({core, terms, keys_, tasks_}) {}

  // Ends by the call's deadline. FAILED_PRECONDITION: it could run alone, but the sender has not allowed that.
  Task<ClientReply> Run(SequencedCallPtr call);

  void OnWrite(const RecordKey& key, const Object& record) { tenures_.OnWrite(key, record); }
  void UseMemory(std::shared_ptr<CollectionMemory> memory) { keys_.UseMemory(std::move(memory)); }
  size_t loaded_bytes() const { return keys_.bytes(); }

 private:
  struct Job {
    SequencedCallPtr call;
    CommandJob commands;
    KeyLoaderPtr loader;
    // The same in each run, so that a script asks for the same keys again.
    int64_t now_ms = 0;
    uint64_t seed = 0;
    std::vector<LoadedKeyPtr> held;
    std::optional<std::string> result;  // encoded; empty: it was not kept
    std::vector<ChannelMessage> messages;
    std::optional<Ending> committed;
    bool wrote = false;
  };

  // All of these end by the time from which the job must not begin.
  Task<absl::Status> Await(Ending ending, const Job* job);
  Task<absl::Status> FindTenure(Job* job);
  Task<absl::Status> FindEarlierAttempt(Job* job);
  Task<absl::Status> LoadKeys(Job* job);

  absl::Status CheckAlone(const SequencedCall& call) const;
  absl::Status CheckMayRun(const Job& job) const;
  // Sets `committed`, unless keys have to be loaded first.
  absl::Status TryToRun(Job* job);
  JobResult RunCommands(const CommandJob& commands, JobKeyspace& keys);
  void TimeExpiry(const JobKeyspace::Use& use, int64_t now_ms);
  Task<void> Expire(RecordKey key, JobDatabase database);
  ClientReply ReplyTo(Job* job, const absl::Status& status);

  SequencerCore& core_;
  LoadedKeys keys_;
  TenureBook tenures_;
  TaskScope tasks_;  // last: its frames go before what they refer to
};

}  // namespace henge
