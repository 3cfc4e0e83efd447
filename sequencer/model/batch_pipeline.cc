#include "sequencer/model/batch_pipeline.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/invariant.h"

namespace henge {

bool BatchPipeline::Schedule(const Backlog& backlog) {
  if (state_ != State::kIdle || own_writes_ >= kOwnWritesMax) return false;
  if (!backlog.open_batch && !backlog.arrivals) return false;
  state_ = State::kScheduled;
  return true;
}

BatchPipeline::Choice BatchPipeline::Choose(const Backlog& backlog) {
  HENGE_CHECK(IsChoosing());
  // The replicas were told to expect a large open batch if it is announced, so records from other sites (arrivals) must
  // not overtake it. Otherwise the two kinds take turns.
  const bool open_batch_is_due = is_open_batch_announced() || (arrivals_went_last_ && backlog.open_batch);
  arrivals_went_last_ = backlog.arrivals && !open_batch_is_due;
  if (arrivals_went_last_) {
    state_ = State::kSendingArrivals;
    return Choice::kArrivals;
  }
  if (HoldsBack(backlog)) {
    state_ = State::kIdle;
    return Choice::kNothing;
  }
  return Choice::kOpenBatch;
}

void BatchPipeline::Announce() {
  HENGE_CHECK(state_ == State::kScheduled && !is_open_batch_announced());
  announced_ = open_;
  state_ = State::kAnnouncing;
}

uint64_t BatchPipeline::SendOpenBatch() {
  HENGE_CHECK(IsChoosing() && committed_ + 1 == open_);  // A majority has all earlier batches (T5).
  state_ = State::kSendingBatch;
  return open_++;
}

void BatchPipeline::OnCommit(uint64_t batch) {
  if (batch != 0) {
    HENGE_CHECK(batch == committed_ + 1 && batch + 1 == open_);
    committed_ = batch;
  }
  if (has_ended()) return;
  HENGE_CHECK(state_ == (batch == 0 ? State::kSendingArrivals : State::kSendingBatch));
  state_ = State::kIdle;
}

bool BatchPipeline::End() { return std::exchange(state_, State::kEnded) != State::kEnded; }

void BatchPipeline::OnOwnWriteBegun() {
  HENGE_CHECK(own_writes_ < kOwnWritesMax);
  ++own_writes_;
}

void BatchPipeline::OnOwnWriteDone() {
  HENGE_CHECK(own_writes_ > 0);
  --own_writes_;
}

void BatchPipeline::Reserve() {
  HENGE_CHECK(!is_reserved());
  reservation_ = Reservation::kReserved;
}

void BatchPipeline::Hold() {
  HENGE_CHECK(is_reserved());
  reservation_ = Reservation::kHeld;
}

bool BatchPipeline::Release() {
  HENGE_CHECK(is_reserved());
  return std::exchange(reservation_, Reservation::kNone) == Reservation::kHeld;
}

absl::Status BatchPipeline::CheckInvariants(const Backlog& backlog) const {
  const bool has_backlog = backlog.open_batch || backlog.arrivals;
  HENGE_INVARIANT(backlog.open_batch || !backlog.open_keys);
  HENGE_INVARIANT(announced_ <= open_);
  HENGE_INVARIANT(own_writes_ >= 0 && own_writes_ <= kOwnWritesMax);
  if (has_ended()) {
    HENGE_INVARIANT(!has_backlog);
    HENGE_INVARIANT(committed_ + 1 == open_ || committed_ + 2 == open_);
    return absl::OkStatus();
  }
  HENGE_INVARIANT(committed_ + (state_ == State::kSendingBatch ? 2 : 1) == open_);
  if (IsChoosing()) HENGE_INVARIANT(has_backlog);
  if (state_ == State::kAnnouncing) HENGE_INVARIANT(is_open_batch_announced());
  // An idle pipeline may have waiting work only if a later event will schedule it: OnOwnWriteDone() or Release().
  if (state_ == State::kIdle && has_backlog) HENGE_INVARIANT(own_writes_ == kOwnWritesMax || HoldsBack(backlog));
  return absl::OkStatus();
}

}  // namespace henge
