// The seam to scheduling: one single-threaded loop, the home of all state of a shard or of the node's control plane.
//
// A loop works in turns. A turn runs the posted closures and the due timers, then three phases. kRead gives the store
// all reads of the turn as one batch, and kCommit all writes. kSend sends one frame to each peer and client. A closure
// of a phase may defer more work. The phases then repeat, reads first, until nothing is deferred, so a turn that starts
// with a read can still commit and send.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "core/base/ids.h"
#include "core/base/time.h"

namespace henge {

using Closure = absl::AnyInvocable<void()>;
using TimerId = StrongId<struct TimerIdTag, uint64_t>;

enum class TurnPhase : uint8_t { kRead = 0, kCommit = 1, kSend = 2 };
inline constexpr int kTurnPhases = 3;

class Executor {
 public:
  virtual ~Executor() = default;

  // Runs `closure` on the loop, later in this turn or in a later one. Closures of one poster run in the order of
  // posting. After the loop has stopped, the closure is destroyed without running. Any thread.
  virtual void Post(Closure closure) = 0;

  // As Post, but a sleeping loop may run a few turns on the caller's thread before this returns, instead of waking its
  // own thread. The caller must hold no lock and have nothing more urgent to do. `items` is the number of requests or
  // answers that the closure brings. Any thread.
  virtual void PostAndHelp(size_t /*items*/, Closure closure) { Post(std::move(closure)); }

  // Runs `closure` at `when` or soon after. Loop only.
  virtual TimerId RunAt(MonotonicTime when, Closure closure) = 0;
  // Drops a timer that has not run; does nothing for one that has. Loop only.
  virtual void Cancel(TimerId timer) = 0;

  // Runs `closure` once at the end of this turn, in `phase`. Loop only.
  virtual void AtTurnEnd(TurnPhase phase, Closure closure) = 0;
};

}  // namespace henge
