// Runs the jobs of one request beside each other, and gives them what their sequencers ask for. On the dispatcher's
// loop.
//
// All pointers must last until the wave or the task has ended.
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

// The commands, or parts of one, that a request has under way in different partitions. In tablets, only those count
// that may have long replies.
inline constexpr size_t kWaveCommandsMax = 32;

struct RoutedJob {
  std::string route;
  CommandJob job;  // the commands that have no reply yet
  bool writes = false;
  bool shares_read = true;  // all its commands may
  std::vector<std::string> replies = {};
  std::vector<CommandWords> spent = {};  // as in CommandReply
  // After a SWAPDB, whole commands go to their database's new bucket. The parts of one command stay together (T63).
  bool follows_number = false;
  bool has_lost_number = false;  // so it has stopped, and FinishPipeline() runs the rest

  void Add(const CommandSpec& spec, CommandWords words);
};

// Lives in the coroutine that awaits it. If the cluster fails, each command of a job gets an error.
class JobWave {
 public:
  enum class Goal : uint8_t {
    kFirstReplies,  // of at least one command of each job; of none if the bucket has given way to another
    kAllReplies,
  };

  // Each of `jobs`, of which there is at least one, has a command or is a transaction.
  JobWave(DispatchCall& call, const Bucket& bucket, std::span<RoutedJob> jobs, Goal goal)
      : call_(call), bucket_(bucket), jobs_(jobs), goal_(goal), open_(jobs.size()) {}

  // Once.
  Completion<bool> Run();

 private:
  void FillEnvelope(const RoutedJob& routed, ClientRequest* envelope) const;
  // The job travels in the call, and comes back with it.
  void Send(RoutedJob* routed);
  void OnReply(RoutedJob* routed, SequencedCall& sent);
  void TakeResult(RoutedJob* routed, JobResult result);
  // For a job that its first sending, which has had `id`, has not ended.
  Task<void> Continue(RoutedJob* routed, OpId id, SequencedReply first);
  // Gets the replies of at least one command. `first` is the reply to a sending of `envelope`, if there has been one.
  Task<void> Advance(RoutedJob* routed, ClientRequest envelope, std::optional<SequencedReply> first);
  // For a job that needs a successor. False if it is not to be sent again.
  Task<bool> FollowSuccessor(RoutedJob* routed);
  void EndJob();

  DispatchCall& call_;
  const Bucket& bucket_;
  const std::span<RoutedJob> jobs_;
  const Goal goal_;
  size_t open_;
  MonotonicTime begun_;
  Completion<bool> ended_;
};

// Runs all jobs to their ends.
Task<void> RunWave(DispatchCall* call, const Bucket* bucket, std::vector<RoutedJob>* jobs);
// For each command of a pipeline: its job, and its place there.
using CommandPlaces = std::vector<std::pair<size_t, size_t>>;
// Returns the replies of a pipeline whose wave has ended with Goal::kAllReplies. If a SWAPDB has stopped some jobs,
// their commands run in the new bucket. So do all reads behind those, so that none shows the former one (T63).
Task<std::vector<std::string>> FinishPipeline(DispatchCall* call, std::vector<RoutedJob>* jobs,
                                              const CommandPlaces* places);

// Runs a command that splits, with a job for each route, or for each slot.
Task<std::string> RunInParts(DispatchCall* call, const Bucket* bucket, const CommandSpec* spec, CommandWords words,
                             bool by_slot = false);

}  // namespace henge
