// DispatchCall holds what the commands of one request share: the client's rights, the deadline, and the record of
// failures.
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

// Maximum size of a reply that the dispatcher assembles itself: for KEYS, SCAN, or an MGET over several partitions.
inline constexpr size_t kJoinedReplyBytesMax = size_t{64} << 20;
// How often a request that waits through an outage checks whether its client is still there.
inline constexpr Duration kOutagePollInterval = std::chrono::milliseconds(50);
// The prefix of the Redis port's error for a command that a transient condition has kept from running.
inline constexpr char kTryAgainError[] = "TRYAGAIN the command had no effect: ";

class DispatchCall {
 public:
  // `waited` is how long the request has been in this node.
  DispatchCall(DispatchCore& core, const CommandRights& rights, const CommandRequest& request, Duration waited);

  DispatchCore& core() const { return core_; }
  const CommandRights& rights() const { return rights_; }
  RespVersion protocol() const { return protocol_; }
  // Returns the slots that the request covers (CommandRequest::slots), or null for all slots.
  const SlotShare* slots() const { return slots_.get(); }
  CommandReply& reply() { return reply_; }

  MonotonicTime deadline() const { return deadline_; }
  // Records that a step of the request, such as one job or one page of keys, has succeeded. If the client has set no
  // timeout, each step gets the default timeout anew, so that a long pipeline or FLUSHDB can finish. `exclusive` is
  // false if the step was served without a majority.
  void NoteProgress(bool exclusive);
  // Returns the time at which the client's own timeout ends. Unlike deadline(), it is not capped by the node's maximum
  // timeout.
  MonotonicTime ends_at() const { return ends_at_; }
  // Gives the current step and each later step the default timeout, but no time beyond ends_at(). Blocking commands use
  // it.
  void RenewDeadline();
  // Extends the current step's deadline to the node's maximum timeout, unless the client has set a timeout of its own.
  void AllowLongJob();
  // Returns how long the request has been queued in this node on the first call, and 0 on later calls. That time is
  // thus charged only to the request's first job.
  Duration TakeWaited() { return std::exchange(waited_, Duration{0}); }

  bool for_redis_port() const;
  // MayWait() returns whether the present step may keep waiting for the end of an outage. ClientWaits() returns whether
  // the client is still waiting.
  bool MayWait() const;
  bool ClientWaits() const;
  // Returns true if the request was delayed and its client has left meanwhile. The request must then not write: the
  // client may have sent the command again elsewhere (T51).
  bool IsAbandoned() const { return client_ != nullptr && client_->HasLeft(core_.env.clock.Now() - ready_at_); }
  // Attaches the client to `envelope`, so that the sequencer can check whether it has left before a write begins.
  void NameClient(ClientRequest* envelope) const {
    if (IsMutation(envelope->op)) envelope->client = client_;
    envelope->ready_at = ready_at_;
  }
  // Decides whether to retry a step that has failed with `why` and had no effect. If so, pauses, sets a new deadline
  // and returns true.
  Task<bool> PauseToRepeat(absl::Status why);

  // Waits until none of the buckets of `job` is paused on this node, and for at least one poll interval. Call it when
  // the sequencer has answered Need::kSuccessor, which means that the bucket is paused or has been replaced.
  Task<absl::Status> AwaitSuccessor(const CommandJob* job);

  // Records the failure, and returns it as an error reply. `in_doubt` means that the command may have taken effect. The
  // reply then never has an error code that makes Redis clients retry the command by themselves (T40).
  std::string Fail(const absl::Status& why, bool in_doubt = false);
  // Returns the error reply for a write of several steps, one of which has failed with the reply `error`.
  std::string FailInPart(std::string_view error);

  // Returns a job without commands, in which `bucket` is selected.
  CommandJob JobIn(const Bucket& bucket) const;
  JobDatabase DatabaseOf(const Bucket& bucket) const;
  // Creates database `number` unless it exists. After OK, core().ring has the database.
  Task<absl::Status> OpenDatabase(int number);

 private:
  DispatchCore& core_;
  const CommandRights& rights_;
  const RespVersion protocol_;
  const bool no_touch_;
  const WatchUse watch_use_;
  bool one_deadline_;  // True if all steps share one deadline.
  const MonotonicTime ends_at_;
  Duration waited_;
  MonotonicTime deadline_;
  const std::shared_ptr<ClientWait> wait_;  // May be null.
  const std::shared_ptr<const SlotShare> slots_;
  MonotonicTime step_began_;
  const std::shared_ptr<const ClientPresence> client_;  // May be null.
  MonotonicTime ready_at_ = step_began_ - waited_;      // When the request last made progress with its client present.
  CommandReply reply_;
};

// Returns the deadline of a request that has been in this node for `waited`. A `budget` of 0 selects the default.
MonotonicTime CommandDeadline(const DispatchCore& core, Duration budget, Duration waited);
absl::Status DrainingError();
// Returns the error for a command on all keys, if a tablet has split while the command was running. The command then
// runs again.
absl::Status TabletSplitError();
// Waits until none of the buckets of `job` is paused on this node. Fails once `may_wait` returns false or the node
// drains.
Task<absl::Status> AwaitEndOfPause(DispatchCore* core, const CommandJob* job, std::function<bool()> may_wait);
// Returns the error reply for a result larger than kJoinedReplyBytesMax.
std::string ReplyTooLarge(const char* advice);

}  // namespace henge
