// Reads within the shard's memory for large records (core/runtime/read_budget.h).
//
// Loop-affine. An operation keeps its BoundedRead for as long as it uses the record, or a copy of it.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "coordinator/coordinator_core.h"
#include "coordinator/read_round.h"
#include "coordinator/request_checks.h"
#include "core/runtime/read_budget.h"
#include "core/runtime/task.h"

namespace henge {

class BoundedRead {
 public:
  // `outlet` is where the record goes with the reply; null if no caller gets it. It outlives this, and so does `core`.
  explicit BoundedRead(const CorePtr& core, ReplyOutlet* outlet = nullptr) : core_(core), outlet_(outlet) {}
  ~BoundedRead() { EndRound(); }
  BoundedRead(const BoundedRead&) = delete;
  BoundedRead& operator=(const BoundedRead&) = delete;

  // Runs a ReadRound. If an answer finds no room, waits for it and runs another one. Errors as ReadBudget::Wait. Once.
  Task<absl::StatusOr<Verdict>> Run(RecordKey key, ReadPlan plan, MonotonicTime deadline);

  // Run() in its parts, which spare most gets a coroutine. Start() says whether it has begun a round, which the caller
  // then awaits. If there is none, or if it lacks room, the caller awaits RunWithRoom().
  bool Start(RecordKey key, ReadPlan plan, MonotonicTime deadline);
  bool lacks_room() const { return lacks_room_; }
  Task<absl::StatusOr<Verdict>> RunWithRoom(ReadPlan plan, MonotonicTime deadline);

  // The last round, after Run() has returned a verdict.
  ReadRound* round() const { return round_.get(); }
  // Hands over the room of the record, for a copy that outlives this. Null for a small record.
  std::shared_ptr<void> TakeRoom();

  // For the round: whether it may keep an answer of this size. If not, it ends.
  bool Cover(size_t bytes) {
    if (bytes > bytes_) bytes_ = bytes;
    lacks_room_ = !core_->reading.Cover(&room_, bytes, outlet_);
    return !lacks_room_;
  }
  // For the round: whether it may ask peers while its own record is still on the disk. They then send their whole
  // records. In a burst most of those would find no room, so only a few rounds do that without room.
  bool MayAskEarly();

 private:
  void EndRound();

  const CorePtr& core_;
  ReplyOutlet* const outlet_;
  ReadBudget::Ticket room_;
  std::optional<RecordKey> key_;  // of a read that waits
  std::shared_ptr<ReadRound> round_;
  size_t bytes_ = 0;  // of the largest answer
  bool lacks_room_ = false;
  bool early_ = false;  // counts in the core's early_reads
};

// ReadBudget::Wait for a coroutine.
Completion<absl::StatusOr<ReadBudget::Ticket>> AwaitRoom(ReadBudget& budget, size_t bytes, ReplyOutlet* outlet,
                                                         MonotonicTime deadline);

// The reply to a request that ends with an error of AwaitRoom, before it has changed anything.
ClientReply NoRoomReply(const CoordinatorCore& core, absl::Status why);

// Runs `forward` for a get that another node coordinates. If the outlet has no room for the reply, drops it, waits and
// asks again.
using ForwardFn = Task<ClientReply> (*)(CorePtr, ClientRequest, CheckedRequest);
Task<ClientReply> ForwardGetWithinBudget(CorePtr core, ClientRequest request, CheckedRequest checked,
                                         ForwardFn forward);

}  // namespace henge
