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
// a job is neither copied nor encoded within its node. The partition's loop owns the call until it has its reply. After
// that, the sender may take the job and the reply.
struct SequencedCall : SequencedRequest {
  SequencedReply reply;

  // Only the sequencer uses the fields below.
  OpId write_id;
  size_t bytes = 0;             // The size of the call's job or value.
  bool met_busy_owner = false;  // True if the last attempt failed only because large work kept the owner busy (T50).
  // Set if an attempt may have been applied, whether it came from this node or from an earlier one. No attempt was sent
  // before this time (T8).
  std::optional<MonotonicTime> first_sent;
  bool in_doubt = false;     // True if an attempt by this node may have been applied.
  bool maybe_alone = false;  // True if an attempt that may have been applied was allowed to run without a term (T7).
  std::optional<Completion<CommandResult>> turn;  // Completes the attempt that is queued for its linearizable key.
};
// Returns whether the call must not begin because its client has left (T51). A blocking command in doubt still runs, so
// that it can give back what it has taken.
inline bool IsAbandoned(const SequencedCall& call, MonotonicTime now) {
  return IsAbandoned(call.request, now) && !(call.job.wait.has_value() && call.first_sent.has_value());
}

using SequencedCallPtr = std::shared_ptr<SequencedCall>;

// Runs once a job has its reply.
using JobDone = absl::AnyInvocable<void(SequencedCall&)>;

class LocalSequencer {
 public:
  virtual ~LocalSequencer() = default;

  // Runs the request here, or at the owner that holds the term, and fills in its reply by the deadline. The request has
  // passed CheckCommand (core/model/messages/key_commands.h), unless its bucket is typed.
  virtual Task<void> Serve(SequencedCallPtr call) = 0;
};

}  // namespace henge
