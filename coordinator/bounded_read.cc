#include "coordinator/bounded_read.h"

#include <string>
#include <utility>

#include "coordinator/replies.h"

namespace henge {
namespace {

// The shortest pause of a client that got no room. The longest one is twice as long.
constexpr uint64_t kNoRoomPauseMsMin = 100;
// Far more than the disk reads at once. With so many, a round saves little time by asking early.
constexpr int kEarlyReadsMax = 64;

}  // namespace

void BoundedRead::EndRound() {
  if (std::exchange(early_, false)) --core_->early_reads;
  if (round_ != nullptr) std::exchange(round_, nullptr)->Leave();
}

bool BoundedRead::MayAskEarly() {
  if (room_.bytes() > 0 || early_) return true;
  early_ = core_->early_reads < kEarlyReadsMax;
  if (early_) ++core_->early_reads;
  return early_;
}

Task<absl::StatusOr<Verdict>> BoundedRead::Run(RecordKey key, ReadPlan plan, MonotonicTime deadline) {
  if (Start(std::move(key), plan, deadline)) {
    const Verdict verdict = co_await round_->done();
    if (!lacks_room_) co_return verdict;
  }
  co_return co_await RunWithRoom(plan, deadline);
}

bool BoundedRead::Start(RecordKey key, ReadPlan plan, MonotonicTime deadline) {
  if (core_->reading.ShouldWaitFirst(outlet_)) {
    key_ = std::move(key);
    lacks_room_ = true;
    return false;
  }
  plan.bound = this;
  round_ = ReadRound::Start(core_, std::move(key), plan, deadline);
  return true;
}

Task<absl::StatusOr<Verdict>> BoundedRead::RunWithRoom(ReadPlan plan, MonotonicTime deadline) {
  plan.bound = this;
  if (round_ != nullptr) key_ = round_->key();
  for (;;) {
    EndRound();
    room_ = ReadBudget::Ticket();
    const Completion<absl::StatusOr<ReadBudget::Ticket>> turn = AwaitRoom(core_->reading, bytes_, outlet_, deadline);
    absl::StatusOr<ReadBudget::Ticket> room = co_await turn;
    if (!room.ok()) co_return std::move(room).status();
    room_ = *std::move(room);
    lacks_room_ = false;
    // The round would count this node's record as that of an owner (P25).
    if (!plan.as_fallback && !core_->ring->IsOwner(key_->partition, core_->options.self)) {
      co_return absl::UnavailableError("this node ceased to own the key while the request waited: retry");
    }
    round_ = ReadRound::Start(core_, *key_, plan, deadline);
    const Verdict verdict = co_await round_->done();
    core_->reading.NoteSize(outlet_, bytes_);
    if (!lacks_room_) co_return verdict;
  }
}

std::shared_ptr<void> BoundedRead::TakeRoom() {
  return room_.bytes() == 0 ? nullptr : std::make_shared<ReadBudget::Ticket>(std::move(room_));
}

Completion<absl::StatusOr<ReadBudget::Ticket>> AwaitRoom(ReadBudget& budget, size_t bytes, ReplyOutlet* outlet,
                                                         MonotonicTime deadline) {
  Completion<absl::StatusOr<ReadBudget::Ticket>> turn;
  budget.Wait(bytes, outlet, deadline,
              [turn](absl::StatusOr<ReadBudget::Ticket> room) mutable { turn.Set(std::move(room)); });
  return turn;
}

ClientReply NoRoomReply(const CoordinatorCore& core, absl::Status why) {
  ClientReply reply = MakeReply(core, std::move(why), MutationOutcome::kNotApplied);
  if (absl::IsResourceExhausted(reply.status)) {
    reply.retry_after_ms = static_cast<int64_t>(kNoRoomPauseMsMin + core.env.random.Next64() % kNoRoomPauseMsMin);
  }
  return reply;
}

// With a budget of its own: the owner needs room for the read, and may itself have forwarded requests to this node.
Task<ClientReply> ForwardGetWithinBudget(CorePtr core, ClientRequest request, CheckedRequest checked,
                                         ForwardFn forward) {
  ReplyOutlet* const outlet = std::exchange(checked.outlet, nullptr);
  size_t bytes = 0;
  for (bool waits = core->forwarding.ShouldWaitFirst(outlet);; waits = true) {
    absl::StatusOr<ReadBudget::Ticket> room = ReadBudget::Ticket();
    if (waits) {
      const Completion<absl::StatusOr<ReadBudget::Ticket>> turn =
          AwaitRoom(core->forwarding, bytes, outlet, checked.deadline);
      room = co_await turn;
      if (!room.ok()) co_return NoRoomReply(*core, std::move(room).status());
    }
    ClientReply reply = co_await forward(core, request, checked);
    bytes = 0;
    for (const std::string& value : reply.values) bytes += value.size();
    if (waits) core->forwarding.NoteSize(outlet, bytes);
    if (core->forwarding.Cover(&*room, bytes, outlet)) co_return reply;
  }
}

}  // namespace henge
