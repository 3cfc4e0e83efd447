// Takes jobs to their sequencers, and gives them what they ask for. On the dispatcher's loop.
//
// All pointers must last until the task has ended.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "commands/command_spec.h"
#include "coordinator/commands/dispatch_call.h"

namespace henge {

// The commands, or parts of one, that a request has under way in different partitions.
inline constexpr size_t kWaveCommandsMax = 32;
// The keys of a database that a script or a transaction can list or flush, and their bytes.
inline constexpr size_t kListingKeysMax = 10'000;
inline constexpr size_t kListingBytesMax = size_t{1} << 20;

// Sends `job` as the value of `envelope`. Sends it again while the sequencer's node doesn't know its buckets yet and,
// if the envelope is patient, while a node has no room for it.
Task<ClientReply> SendJob(DispatchCore* core, const ClientRequest* envelope, const CommandJob* job,
                          MonotonicTime deadline, Duration waited);
// The result within a reply that is OK. It has at most as many replies as `job` can have.
absl::StatusOr<JobResult> ResultOfJob(const CommandJob& job, const ClientReply& reply);

struct RoutedJob {
  std::string route;
  CommandJob job;  // the commands that have no reply yet
  bool writes = false;
  std::vector<std::string> replies = {};

  void Add(const CommandSpec& spec, CommandWords words);
};

// Gets the replies of at least one command. If the cluster fails, each command gets an error.
Task<void> AdvanceJob(DispatchCall* call, const Bucket* bucket, RoutedJob* routed);
// Runs all jobs at the same time, and each to its end.
Task<void> RunWave(DispatchCall* call, const Bucket* bucket, std::vector<RoutedJob>* jobs);
// Runs a command that MaySplit(), with a job for each route.
Task<std::string> RunInParts(DispatchCall* call, const Bucket* bucket, const CommandSpec* spec, CommandWords words);

}  // namespace henge
