// BlockingRun runs one blocking command as a series of jobs. It listens until the sequencer calls the command, and then
// claims its turn (docs/internals/design/0071-blocking-commands.md).
//
// Lives in the request's coroutine, on the dispatcher's loop.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "coordinator/dispatch/job_waves.h"
#include "core/runtime/client_wait.h"

namespace henge {

// The state that a blocking command keeps when another bucket replaces its bucket, so that its client notices nothing.
struct BlockedState {
  MonotonicTime begun;
  // The fields below are set by the first step, if it finds nothing to return.
  std::optional<WaitResult> place = {};
  std::string timed_out = {};  // The reply to send if the wait times out.
};

class BlockingRun {
 public:
  // `routed` must hold exactly one command, for the typed bucket `bucket`. `wait` may be null.
  BlockingRun(DispatchCall& call, const Bucket& bucket, RoutedJob routed, std::shared_ptr<ClientWait> wait);
  ~BlockingRun();
  BlockingRun(const BlockingRun&) = delete;
  BlockingRun& operator=(const BlockingRun&) = delete;

  // Returns the command's reply. Returns nullopt if the command has had no effect, and must continue from `state` in
  // its database's new bucket. Call it only once.
  Task<std::optional<std::string>> Run(BlockedState* state);

 private:
  using Answer = Completion<std::optional<SequencedReply>>;

  // Try() and Listen() run one step. The result has `wait` if the command must keep waiting, or else its reply.
  Task<JobResult> Try(WaitStep step);
  Task<JobResult> Listen(MonotonicTime until);
  // Waits until the bucket's pause has ended. The result has a reply only if that wait fails.
  Task<JobResult> AwaitSuccessor();
  JobResult ResultOf(SequencedReply reply, bool may_have_written);
  // Returns the command's reply, or gives back the elements that it has taken if the client has gone. `at_once` is true
  // if the command has not kept its client waiting.
  Task<std::string> Deliver(std::string reply, bool at_once);

  // Sets the step of the job, and returns its envelope.
  ClientRequest Prepare(WaitStep step);
  // Sends `step` in the background. The step must write nothing, since nobody has to await its end.
  Answer SendAside(WaitStep step);
  // Returns the reply that ends the wait, or nullopt while the command may keep waiting.
  std::optional<std::string> ReplyIfStopped(const std::string& timed_out);
  // Returns true if the key has moved: its tablet has split, or another bucket has taken the database's number, as in a
  // restore.
  bool IsDisplaced() const;

  DispatchCall& call_;
  DispatchCore& core_;
  const Bucket bucket_;
  RoutedJob routed_;
  const std::shared_ptr<ClientWait> wait_;
  std::optional<Answer> listening_;
};

}  // namespace henge
