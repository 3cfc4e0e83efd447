// The commands of linearizable buckets, as functions from the state of a key to its next state and a reply.
//
// The functions do no I/O. The sequencer sends the reply once a quorum has stored the new state
// (docs/internals/design/0060-linearizable-keys.md).
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "core/base/time.h"
#include "core/model/messages/key_state.h"
#include "core/model/messages/messages.h"

namespace henge {

// The inputs of one command other than its request and the key's state.
struct CommandContext {
  SequencerTime now;
  uint64_t version = 0;        // The version that a new value gets. It exceeds all earlier versions of the key.
  uint64_t bucket_ttl_ms = 0;  // The TTL of a value whose command names no expiry. 0 means no expiry.
};

struct CommandResult {
  ClientReply reply;
  bool changed = false;        // True if the command has changed the key's state.
  bool queued = false;         // True if a kLock request now waits in the lock's queue.
  std::string job_reply = {};  // The RESP reply to a job's command or transaction. Set if the status is OK.
};

// Returns INVALID_ARGUMENT if a field doesn't fit the operation. `request` must not be a kPut or a kDelete.
absl::Status CheckCommand(const ClientRequest& request);

// Applies `request` to `state`. The request must have passed CheckCommand(), and the caller must have called Expire()
// on the state at `context.now`.
CommandResult RunCommand(const ClientRequest& request, const CommandContext& context, KeyState* state);

// Returns whether the operation stores a value, and so needs free disk space.
bool StoresValue(ClientOp op);
// Returns whether a second run could have a different effect, so that a retry must find the first run's result (T8).
bool MustRunOnce(ClientOp op);
// Returns whether `state` alone proves that `request` has not run yet. The proof relies on versions never repeating.
bool ShowsNotRun(const ClientRequest& request, const KeyState& state);
// Returns the id under which the replicas remember the write of `request`, in order to recognize a retry.
OpId WriteIdOf(const ClientRequest& request);

// A waiting kLock request stops waiting up to this long before its deadline, which leaves time to grant the lock and to
// reply.
inline constexpr Duration kTimeToGrantMax = std::chrono::milliseconds(200);

// Returns how long one kLock request may wait. The client then asks again, which renews its place in the lock's queue.
Duration LockWaitMax(uint64_t ttl_ms);

}  // namespace henge
