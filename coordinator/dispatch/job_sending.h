// Takes one job to its sequencer. On the dispatcher's loop.
//
// All pointers must last until the task has ended.
#pragma once

#include "coordinator/dispatch/command_cluster.h"

namespace henge {

// Sends the call once, with the time until `deadline`. `done` may run inside.
void SendCall(DispatchCore& core, SequencedCallPtr call, MonotonicTime deadline, Duration waited, JobDone done);

// `reply` is that of the job's first sending, at `sent`. Sends it again while the sequencer's node doesn't know its
// buckets yet and, if the envelope is patient, while a node has no room for it.
Task<SequencedReply> RepeatWhileRefused(DispatchCore* core, const ClientRequest* envelope, const CommandJob* job,
                                        MonotonicTime sent, MonotonicTime deadline, SequencedReply reply);
// Both of these, with a copy of `job`.
Task<SequencedReply> SendJob(DispatchCore* core, const ClientRequest* envelope, const CommandJob* job,
                             MonotonicTime deadline, Duration waited);

// Whether it gets the time of a long job: it is one, or its bytes take long on a slow link.
inline bool TakesLong(const CommandJob& job) { return job.is_long || job.Bytes() > 2 * kValueBytesMax; }
size_t RepliesOwed(const CommandJob& job);
// Takes the result out of the reply, unless that is a failure. It has at most as many replies as `job` can have.
absl::StatusOr<JobResult> ResultOfJob(const CommandJob& job, SequencedReply* reply);

}  // namespace henge
