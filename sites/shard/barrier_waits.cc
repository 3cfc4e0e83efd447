#include "sites/shard/barrier_waits.h"

#include <utility>
#include <vector>

#include "core/runtime/timer_await.h"

namespace henge {
namespace {

constexpr Duration kBarrierAnswerTimeout = std::chrono::seconds(1);

}  // namespace

bool BarrierWaits::IsDone(const Waiter& waiter) {
  const FeedPtr feed = core_.FeedOf(waiter.site);
  const uint64_t number = waiter.ticket.number;
  if (feed == nullptr || waiter.ticket.life != keeper_.life() || core_.journal.OldestOpen(feed->lane) <= number)
    return false;
  return !feed->MarksOf(MarkKind::kOwn).HasUpTo(number) && !feed->cut_marks.HasUpTo(number) &&
         (waiter.marks == MarkKind::kOwn || !feed->MarksOf(MarkKind::kRelay).HasUpTo(number));
}

Task<void> BarrierWaits::Serve(BarrierCall call, SiteShard::Done<BarrierCall::Reply> done) {
  const MonotonicTime until = core_.now() + kBarrierAnswerTimeout;
  Waiter waiter{call.site, call.marks, call.tickets.empty() ? BarrierTicket() : call.tickets.front(), {}};
  if (waiter.ticket.life != keeper_.life()) {
    // Before the journal position is taken as the ticket, all batches received here must be applied. A batch may
    // already be acknowledged to clients, but it enters the journal only when it is applied (T41).
    Completion<std::vector<PartitionId>> applying;
    core_.await_applied(until,
                        [applying](std::vector<PartitionId> pending) mutable { applying.Set(std::move(pending)); });
    const std::vector<PartitionId> pending = co_await applying;
    if (!pending.empty()) co_return done({.done = false, .tickets = std::vector(1, BarrierTicket())});
    waiter.ticket = NewTicket();
  }
  bool passed = IsDone(waiter);
  if (!passed) {
    // A client may be waiting for this barrier, so the next shipment leaves at once instead of collecting more changes.
    if (const FeedPtr feed = core_.FeedOf(call.site); feed != nullptr) feed->fresh_from = feed->cuts_from = {};
    const auto place = waiters_.insert(waiters_.end(), waiter);
    const CompleteAt<bool> late(core_.env.executor, waiter.done, until, false);
    passed = co_await waiter.done;
    waiters_.erase(place);
  }
  done({.done = passed, .tickets = std::vector(1, waiter.ticket)});
}

// The completions are collected first, because Set() resumes a waiter, which then removes itself from the list.
void BarrierWaits::Poll() {
  std::vector<Completion<bool>> ended;
  for (const Waiter& waiter : waiters_) {
    if (IsDone(waiter)) ended.push_back(waiter.done);
  }
  for (Completion<bool>& done : ended) done.Set(true);
}

bool BarrierWaits::HasPassed(PartitionId partition, Era round) {
  if (core_.feeds.size() != core_.sites().Others().size()) return false;
  auto& [its_round, ticket] = rounds_[partition];
  if (std::exchange(its_round, round) != round || ticket.life != keeper_.life()) ticket = NewTicket();
  for (const auto& [site, feed] : core_.feeds) {
    if (core_.journal.OldestOpen(feed->lane) <= ticket.number) return false;
    if (feed->MarksOf(MarkKind::kOwn).HasUpTo(ticket.number, partition)) return false;
    if (feed->cut_marks.HasUpTo(ticket.number, partition)) return false;
    if (feed->MarksOf(MarkKind::kRelay).HasUpTo(ticket.number, partition)) return false;
  }
  rounds_.erase(partition);
  return true;
}

}  // namespace henge
