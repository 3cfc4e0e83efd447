// Sends one job (a client's commands for one partition) to the sequencer, the node that runs the partition's commands.
// Runs on the dispatcher's loop.
//
// All pointers must stay valid until the task has ended.
#pragma once

#include "coordinator/dispatch/command_cluster.h"

namespace henge {

// Sends `call` once, with a budget that ends at `deadline`. `done` may run before this function returns.
void SendCall(DispatchCore& core, SequencedCallPtr call, MonotonicTime deadline, Duration waited, JobDone done);

// Resends a refused job, and returns the last reply. `reply` answers the first attempt, made at `sent`. It retries
// while the sequencer's node doesn't know the job's buckets yet. It also retries while a node is overloaded, if
// `envelope->patient` says that the client will try no other node.
Task<SequencedReply> RepeatWhileRefused(DispatchCore* core, const ClientRequest* envelope, const CommandJob* job,
                                        MonotonicTime sent, MonotonicTime deadline, SequencedReply reply);
// Sends a copy of `job`, retries as RepeatWhileRefused() does, and returns the last reply.
Task<SequencedReply> SendJob(DispatchCore* core, const ClientRequest* envelope, const CommandJob* job,
                             MonotonicTime deadline, Duration waited);

// Returns true if `job` needs the node's maximum timeout instead of the default: the job has `is_long` set, or is large
// enough to take long on a slow link.
inline bool TakesLong(const CommandJob& job) { return job.is_long || job.Bytes() > 2 * kValueBytesMax; }
size_t RepliesOwed(const CommandJob& job);
// Moves the result out of `reply`, or returns the reply's error. The result has at most RepliesOwed(job) replies.
absl::StatusOr<JobResult> ResultOfJob(const CommandJob& job, SequencedReply* reply);

}  // namespace henge
