#include "client/src/calls/call_slots.h"

#include <chrono>
#include <utility>

namespace henge::sdk {
namespace {

constexpr SteadyDuration kCancellationWindow = std::chrono::seconds(1);

}  // namespace

bool CallSlots::Enter(const std::shared_ptr<SlotHolder>& holder) {
  const std::lock_guard lock(mutex_);
  // Nobody would wake a call that came just after the retirement, and the channel has few calls left then.
  const bool has_slot = open_.size() < kSingleCallsMax || retired_;
  Holders& list = has_slot ? open_ : waiting_;
  places_[holder.get()] = {&list, list.insert(list.end(), holder)};
  return has_slot;
}

void CallSlots::Follow(const std::shared_ptr<SlotHolder>& holder) {
  const std::lock_guard lock(mutex_);
  places_[holder.get()] = {&following_, following_.insert(following_.end(), holder)};
}

bool CallSlots::IsRetired() {
  const std::lock_guard lock(mutex_);
  return retired_;
}

void CallSlots::Leave(SlotHolder* holder) {
  Holders left;
  std::shared_ptr<SlotHolder> next;
  {
    const std::lock_guard lock(mutex_);
    const auto place = places_.extract(holder);
    if (place.empty()) return;
    left.splice(left.end(), *place.mapped().list, place.mapped().at);
    if (waiting_.empty() || open_.size() >= kSingleCallsMax || retired_) return;
    next = waiting_.front();
    open_.splice(open_.end(), waiting_, waiting_.begin());
    places_.at(next.get()).list = &open_;
  }
  next->OnSlot();
}

bool CallSlots::TakeCancellation() {
  const std::lock_guard lock(mutex_);
  if (cancellations_ == kCancellationsMax) return retired_;
  ++cancellations_;
  return true;
}

void CallSlots::NoteAnswer(SteadyTime now) {
  const std::lock_guard lock(mutex_);
  if (now < counted_since_ + kCancellationWindow) return;
  counted_since_ = now;
  cancellations_ = 0;
}

void CallSlots::Retire() {
  Holders all;
  {
    const std::lock_guard lock(mutex_);
    retired_ = true;
    all = open_;
    all.insert(all.end(), waiting_.begin(), waiting_.end());
    all.insert(all.end(), following_.begin(), following_.end());
  }
  for (const std::shared_ptr<SlotHolder>& holder : all) holder->OnRetired();
}

}  // namespace henge::sdk
