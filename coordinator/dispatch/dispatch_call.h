// What the commands of one request share: the client's rights, the deadline, and the account of failures.
//
// Lives in the request's coroutine, on the dispatcher's loop.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "coordinator/dispatch/command_cluster.h"
#include "coordinator/dispatch/command_rights.h"
#include "core/model/messages/command_message.h"
#include "core/model/ring/slot_share.h"
#include "core/runtime/client_presence.h"

namespace henge {

// Of a reply that the dispatcher puts together: that of KEYS, SCAN, or an MGET of several partitions.
inline constexpr size_t kJoinedReplyBytesMax = size_t{64} << 20;
// Between two looks at a client that waits through an outage.
inline constexpr Duration kOutagePollInterval = std::chrono::milliseconds(50);
// Begins the Redis port's error for a command that a passing condition has kept from running.
inline constexpr char kTryAgainError[] = "TRYAGAIN the command had no effect: ";

class DispatchCall {
 public:
  // `waited`: how long the request has been in this node.
  DispatchCall(DispatchCore& core, const CommandRights& rights, const CommandRequest& request, Duration waited);

  DispatchCore& core() const { return core_; }
  const CommandRights& rights() const { return rights_; }
  RespVersion protocol() const { return protocol_; }
  // As in CommandRequest; null for all slots.
  const SlotShare* slots() const { return slots_.get(); }
  CommandReply& reply() { return reply_; }

  MonotonicTime deadline() const { return deadline_; }
  // A client without a budget has the default one for each step, so that a long pipeline or FLUSHDB can end.
  void NoteProgress(bool exclusive);
  // The end of the client's whole budget, however long that is.
  MonotonicTime ends_at() const { return ends_at_; }
  // For a command that may wait: from now on each step has the default budget, within the client's.
  void RenewDeadline();
  // Gives the present step the time of a long job, unless the client has a budget of its own.
  void AllowLongJob();
  // Only the first job has waited in a queue.
  Duration TakeWaited() { return std::exchange(waited_, Duration{0}); }

  bool for_redis_port() const;
  // Whether the present step may go on waiting for the end of an outage, and whether its client still does.
  bool MayWait() const;
  bool ClientWaits() const;
  // Whether the present step was held up, and its client has left (T51).
  bool IsAbandoned() const { return client_ != nullptr && client_->HasLeft(core_.env.clock.Now() - ready_at_); }
  // Lets the sequencer ask the same before a write begins.
  void NameClient(ClientRequest* envelope) const {
    if (IsMutation(envelope->op)) envelope->client = client_;
    envelope->ready_at = ready_at_;
  }
  // For a step that has failed without an effect. True, after a pause and with a new deadline, if it should be
  // repeated.
  Task<bool> PauseToRepeat(absl::Status why);

  // For a job whose sequencer needs a successor. Ends once none of its buckets is paused here, but not at once.
  Task<absl::Status> AwaitSuccessor(const CommandJob* job);

  // Notes the failure, and returns it as an error reply. In doubt, its code is never one after which Redis clients
  // repeat a command by themselves (T40).
  std::string Fail(const absl::Status& why, bool in_doubt = false);
  // The reply to a write in several steps, of which one has ended with the reply `error`.
  std::string FailInPart(std::string_view error);

  // A job without commands, in which `bucket` is selected.
  CommandJob JobIn(const Bucket& bucket) const;
  JobDatabase DatabaseOf(const Bucket& bucket) const;
  // Creates the database if nobody has. After OK, core().ring has it.
  Task<absl::Status> OpenDatabase(int number);

 private:
  DispatchCore& core_;
  const CommandRights& rights_;
  const RespVersion protocol_;
  const bool no_touch_;
  const WatchUse watch_use_;
  bool one_deadline_;  // for all steps
  const MonotonicTime ends_at_;
  Duration waited_;
  MonotonicTime deadline_;
  const std::shared_ptr<ClientWait> wait_;  // may be null
  const std::shared_ptr<const SlotShare> slots_;
  MonotonicTime step_began_;
  const std::shared_ptr<const ClientPresence> client_;  // may be null
  MonotonicTime ready_at_ = step_began_ - waited_;      // the last progress while its client was there
  CommandReply reply_;
};

// The deadline of a request with `budget`, 0 for the default, that has been in this node for `waited`.
MonotonicTime CommandDeadline(const DispatchCore& core, Duration budget, Duration waited);
absl::Status DrainingError();
// A command on all keys runs again after this error.
absl::Status TabletSplitError();
// As DispatchCall::AwaitSuccessor, while `may_wait` returns true.
Task<absl::Status> AwaitEndOfPause(DispatchCore* core, const CommandJob* job, std::function<bool()> may_wait);
// The error reply beyond kJoinedReplyBytesMax.
std::string ReplyTooLarge(const char* advice);

}  // namespace henge
