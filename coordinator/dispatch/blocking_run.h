// BlockingRun runs one blocking command, such as BLPOP, as a series of requests (jobs) to the partition's sequencer.
// The command queues as a waiter, long-polls until the sequencer says that its turn has come, and then runs again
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

// The state that a blocking command keeps when another bucket replaces its bucket, so that its client notices nothing.
struct BlockedState {
  MonotonicTime begun;
  // The fields below are set when the command first runs, if it finds nothing to return and has to wait.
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

  // Try() runs the command, and Listen() long-polls for its turn. The result has `wait` set if the command must keep
  // waiting, and otherwise holds the command's reply.
  Task<JobResult> Try(WaitStep step);
  Task<JobResult> Listen(MonotonicTime until);
  // Waits until the bucket is no longer paused for a flush, a conversion or a split. The result holds an error reply if
  // that wait fails, and no reply otherwise.
  Task<JobResult> AwaitSuccessor();
  JobResult ResultOf(SequencedReply reply, bool may_have_written);
  // Returns `reply` for the client. If the client has gone, puts back the elements that the command has popped, and
  // returns an error instead. `at_once` is true if the command has not kept its client waiting.
  Task<std::string> Deliver(std::string reply, bool at_once);

  // Sets `step` in the command's job, and returns the request that carries the job to the sequencer.
  ClientRequest Prepare(WaitStep step);
  // Sends `step` in the background. The step must not write, because the caller may never look at its outcome.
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
