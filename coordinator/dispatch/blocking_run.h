// Runs one blocking command, as a series of jobs: it listens until the sequencer calls it, and then claims its turn
// (docs/internals/design/0071-blocking-commands.md).
//
// Lives in the request's coroutine, on the dispatcher's loop.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "coordinator/dispatch/job_waves.h"
#include "core/runtime/client_wait.h"

namespace henge {

// A blocking command keeps this state when its bucket gives way to another, so that its client notices nothing.
struct BlockedState {
  MonotonicTime begun;
  // From the first step that has found nothing:
  std::optional<WaitResult> place = {};
  std::string timed_out = {};  // the reply for a wait that ends without a change
};

class BlockingRun {
 public:
  // `routed` has one command, for the typed bucket `bucket`. `wait` may be null.
  BlockingRun(DispatchCall& call, const Bucket& bucket, RoutedJob routed, std::shared_ptr<ClientWait> wait);
  ~BlockingRun();
  BlockingRun(const BlockingRun&) = delete;
  BlockingRun& operator=(const BlockingRun&) = delete;

  // The command's reply. Once. None if it has had no effect, and must go on from `state` in its database's new bucket.
  Task<std::optional<std::string>> Run(BlockedState* state);

 private:
  using Answer = Completion<std::optional<SequencedReply>>;

  // Each result has `wait`, or else the command's reply.
  Task<JobResult> Try(WaitStep step);
  Task<JobResult> Listen(MonotonicTime until);
  // Has no reply unless it has failed.
  Task<JobResult> AwaitSuccessor();
  JobResult ResultOf(SequencedReply reply, bool may_have_written);
  // Passes the command's reply on, or gives back what it has taken. `at_once`: it has not kept its client waiting.
  Task<std::string> Deliver(std::string reply, bool at_once);

  // Sets the step of the job, and returns its envelope.
  ClientRequest Prepare(WaitStep step);
  // For a step that writes nothing, so that nobody has to await its end.
  Answer SendAside(WaitStep step);
  // None while the command may go on waiting.
  std::optional<std::string> ReplyIfStopped(const std::string& timed_out);
  // Another bucket has taken the number of the database, as in a restore.
  bool IsDisplaced() const;

  DispatchCall& call_;
  DispatchCore& core_;
  const Bucket bucket_;
  RoutedJob routed_;
  const std::shared_ptr<ClientWait> wait_;
  std::optional<Answer> listening_;
};

}  // namespace henge
