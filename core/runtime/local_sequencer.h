// The sequencer on a coordinator's own shard. It serves the requests for linearizable and typed buckets.
//
// Implemented by sequencer/; called on the coordinator's loop.
#pragma once

#include <memory>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "core/model/messages/key_commands.h"
#include "core/model/messages/sequenced_request.h"
#include "core/runtime/client_presence.h"
#include "core/runtime/task.h"

namespace henge {

// One request from its arrival at a node to its reply, over all its attempts. Each layer gets a pointer to the call, so
// the request's commands (its `job`) are neither copied nor encoded within the node. The partition's loop owns the call
// until the reply is set. After that, the sender may take the job and the reply.
struct SequencedCall : SequencedRequest {
  SequencedReply reply;

  // Only the sequencer uses the fields below.
  OpId write_id;
  size_t bytes = 0;  // The size of the call's job or value.
  // True if the last attempt failed only because the partition's owner was busy with a large request (T50).
  bool met_busy_owner = false;
  // A time before which no attempt of this request was sent, by this node or by a node that had the request earlier
  // (T8). It is set only if some attempt may have been applied.
  std::optional<MonotonicTime> first_sent;
  bool in_doubt = false;  // True if an attempt by this node may have been applied.
  // True if an attempt with an unknown outcome was allowed to run at an owner that has no majority (T7).
  bool maybe_alone = false;
  // For a linearizable key: receives the result of the attempt that waits in the key's queue.
  std::optional<Completion<CommandResult>> turn;
};
// Returns whether the call must not begin because its client has left (T51). A blocking command still runs if an
// earlier attempt may have popped elements, so that it can put them back.
inline bool IsAbandoned(const SequencedCall& call, MonotonicTime now) {
  return IsAbandoned(call.request, now) && !(call.job.wait.has_value() && call.first_sent.has_value());
}

using SequencedCallPtr = std::shared_ptr<SequencedCall>;

// Runs once a job has its reply.
using JobDone = absl::AnyInvocable<void(SequencedCall&)>;

class LocalSequencer {
 public:
  virtual ~LocalSequencer() = default;

  // Runs the request at the partition's current sequencer, which may be on another node, and fills in its reply by the
  // deadline. The request has passed CheckCommand (core/model/messages/key_commands.h), unless its bucket is typed.
  virtual Task<void> Serve(SequencedCallPtr call) = 0;
};

}  // namespace henge
