// A *wave* sends the jobs of one request concurrently, each to the sequencer of its partition. If a sequencer asks for
// another database or a list of keys, the wave supplies it. It runs on the dispatcher's loop.
//
// All pointers must stay valid until the wave or the task has ended.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/dispatch/dispatch_call.h"
#include "redis/command_spec.h"

namespace henge {

// Maximum number of commands, or parts of one command, that a request has in flight in different partitions. In a
// bucket with tablets, only commands that may have long replies count.
inline constexpr size_t kWaveCommandsMax = 32;

struct RoutedJob {
  std::string route;
  CommandJob job;  // Holds the commands that have no reply yet.
  bool writes = false;
  bool shares_read = true;  // True if every command is a read whose reply may also serve identical concurrent reads.
  std::vector<std::string> replies = {};
  std::vector<CommandWords> spent = {};  // The commands that have run, for CommandReply::spent.
  // True if, after a SWAPDB, the job continues in the bucket that now has its database number. False for the parts of a
  // split multi-key command, which must all run in one bucket (T63).
  bool follows_number = false;
  bool has_lost_number = false;  // True if a SWAPDB has stopped the job. FinishPipeline() runs its remaining commands.

  void Add(const CommandSpec& spec, CommandWords words);
};

// Runs several jobs concurrently. It lives in the coroutine that awaits it. If a job fails in the cluster, each of its
// commands gets an error reply.
class JobWave {
 public:
  enum class Goal : uint8_t {
    // Each job runs until at least one of its commands has a reply. It gets no reply if its bucket has been replaced.
    kFirstReplies,
    kAllReplies,
  };

  // `jobs` must not be empty, and each job must have a command or be a transaction.
  JobWave(DispatchCall& call, const Bucket& bucket, std::span<RoutedJob> jobs, Goal goal)
      : call_(call), bucket_(bucket), jobs_(jobs), goal_(goal), open_(jobs.size()) {}

  // Sends all jobs, and returns a completion that is set when the last has ended. Call it only once.
  Completion<bool> Run();

 private:
  void FillEnvelope(const RoutedJob& routed, ClientRequest* envelope) const;
  // Makes the first attempt at a job. `routed->job` is moved into the SequencedCall, and OnReply() moves it back.
  void Send(RoutedJob* routed);
  void OnReply(RoutedJob* routed, SequencedCall& sent);
  void TakeResult(RoutedJob* routed, JobResult result);
  // Continues a job that its first attempt has not finished. That attempt had the op id `id` and the reply `first`.
  Task<void> Continue(RoutedJob* routed, OpId id, SequencedReply first);
  // Sends the job until at least one more command has a reply. `first` is the reply to `envelope`, if it was already
  // sent.
  Task<void> Advance(RoutedJob* routed, ClientRequest envelope, std::optional<SequencedReply> first);
  // Waits until the job's bucket is no longer paused. If another bucket has replaced it, redirects the job to that
  // bucket. Returns true if the caller should send the job again.
  Task<bool> FollowSuccessor(RoutedJob* routed);
  void EndJob();

  DispatchCall& call_;
  const Bucket& bucket_;
  const std::span<RoutedJob> jobs_;
  const Goal goal_;
  // The number of jobs that have not ended.
  size_t open_;
  MonotonicTime begun_;
  Completion<bool> ended_;
};

// Sends `jobs` concurrently, and waits until all their commands have replies (Goal::kAllReplies).
Task<void> RunWave(DispatchCall* call, const Bucket* bucket, std::vector<RoutedJob>* jobs);
// Holds for each command of a pipeline the index of its job, and its index within that job.
using CommandPlaces = std::vector<std::pair<size_t, size_t>>;
// Returns the replies of a pipeline in the client's order, after its `jobs` have run with Goal::kAllReplies. If a
// SWAPDB has stopped some jobs, their remaining commands run in the database's new bucket. All later reads of the
// pipeline are repeated in the new bucket, so that none of them shows the former bucket (T63).
Task<std::vector<std::string>> FinishPipeline(DispatchCall* call, std::vector<RoutedJob>* jobs,
                                              const CommandPlaces* places);

// Runs a multi-key command that may be split (the trait kSplits), and returns its reply. It sends one job for each
// partition or, if `by_slot`, for each hash slot.
Task<std::string> RunInParts(DispatchCall* call, const Bucket* bucket, const CommandSpec* spec, CommandWords words,
                             bool by_slot = false);

}  // namespace henge
