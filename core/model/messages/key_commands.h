// The commands of linearizable buckets, as functions from the state of a key to its next state and a reply.
//
// Pure. The sequencer sends the reply once a quorum holds the state (docs/internals/design/0060-linearizable-keys.md).
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "core/base/time.h"
#include "core/model/messages/key_state.h"
#include "core/model/messages/messages.h"

namespace henge {

// The surroundings of one command.
struct CommandContext {
  SequencerTime now;
  uint64_t version = 0;        // that a new value gets: above all that the key has had
  uint64_t bucket_ttl_ms = 0;  // for a value whose command names no expiry; 0 = never
};

struct CommandResult {
  ClientReply reply;
  bool changed = false;        // the state has
  bool queued = false;         // a kLock that has a place among the waiters
  std::string job_reply = {};  // of a job whose status is OK: that of its command or transaction
};

// INVALID_ARGUMENT for fields that don't fit the operation. `request` is no kPut or kDelete.
absl::Status CheckCommand(const ClientRequest& request);

// `request` has passed CheckCommand, and `state` has just been through Expire().
CommandResult RunCommand(const ClientRequest& request, const CommandContext& context, KeyState* state);

// Whether the command would store a value, so that the disk needs room for it.
bool StoresValue(ClientOp op);
// Whether a second run of the command could have another effect, so that a retry has to find the first one (T8).
bool MustRunOnce(ClientOp op);
// Whether `state` proves by itself that `request` has not changed it yet. Versions never come back.
bool ShowsNotRun(const ClientRequest& request, const KeyState& state);
// The identity under which the write of `request` is remembered.
OpId WriteIdOf(const ClientRequest& request);

// The most that a waiting kLock leaves of its budget, for the turn that grants it the lock and for the reply.
inline constexpr Duration kTimeToGrantMax = std::chrono::milliseconds(200);

// How long a kLock waits at most. Its client then asks again, and so keeps its place.
Duration LockWaitMax(uint64_t ttl_ms);

}  // namespace henge
