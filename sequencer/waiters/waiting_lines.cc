#include "sequencer/waiters/waiting_lines.h"

#include <algorithm>
#include <string>

#include "core/base/check.h"
#include "core/model/messages/blocking_words.h"
#include "core/model/ring/stored_key.h"

namespace henge {
namespace {

constexpr Duration kPlaceLife = 3 * kListenTime;
constexpr Duration kCallAheadPeriod = kEarlyClaimTime / 2;
constexpr size_t kCallsAheadMax = 64;
// Pump() yields to the loop's other work after this many steps.
constexpr int kPumpStepsMax = 256;
// The estimated memory of one entry in a key's queue of blocked commands, including the queue itself.
constexpr size_t kPlaceBytes = 512;
constexpr uint64_t kTicketsOfMillisecond = 4096;

size_t MemoryOfWaiter(const CommandJob& job) {
  HENGE_CHECK(job.wait.has_value() && !job.commands.empty());
  size_t bytes = 0;
  for (const std::string& word : job.commands.front()) bytes += sizeof(std::string) + word.size();
  for (const std::string& key : job.wait->keys) bytes += kPlaceBytes + 2 * key.size();
  return bytes;
}

}  // namespace

bool WaitingLines::HasWaiters(PartitionId partition) const {
  const auto first = waiters_.lower_bound({partition});
  return first != waiters_.end() && first->first.partition == partition;
}

WaitingLines::LinePtr WaitingLines::FindLine(const RecordKey& key) const {
  if (lines_.empty()) return nullptr;
  const auto found = lines_.find({key.bucket, key.key});
  return found == lines_.end() ? nullptr : found->second;
}

uint64_t WaitingLines::NewTicket() {
  const auto now_ms = static_cast<uint64_t>(clock_.WallNow().time_since_epoch().count());
  return ticket_ = std::max(ticket_ + 1, now_ms * kTicketsOfMillisecond);
}

bool WaitingLines::Enter(const WaiterId& id, const CommandJob& job, const Bucket& bucket) {
  auto known = waiters_.find(id);
  if (known == waiters_.end()) {
    const size_t bytes = MemoryOfWaiter(job);
    if (waiters_.size() >= kWaitersMax || bytes_ + bytes > kWaiterBytesMax) return false;
    known = waiters_.emplace(id, Waiter{.rank = {job.wait->ticket, id}, .job = job, .bytes = bytes}).first;
    bytes_ += bytes;
    ticket_ = std::max(ticket_, job.wait->ticket);
    ++senders_[id.sender].waiters;
    const std::vector<std::string>& keys = job.wait->keys;
    for (size_t i = 0; i < keys.size(); ++i) {
      AddPlace(known->second, StoredKey(bucket, keys[i]), WaitKindOf(job.commands.front(), i, keys.size()));
    }
  }
  senders_[id.sender].silent = false;
  RenewLapse(known->second);
  return true;
}

void WaitingLines::AddPlace(Waiter& waiter, RecordKey key, uint64_t kind) {
  LinePtr line = FindLine(key);
  if (line == nullptr) {
    line = std::make_shared<Line>();
    line->key = std::move(key);
    lines_.emplace(std::pair(line->key.bucket, std::string_view(line->key.key)), line);
  }
  // A command may name a key twice.
  if (!line->places.emplace(waiter.rank, Place{&waiter, kind}).second) return;
  ++line->kinds[kind];
  waiter.lines.push_back(std::move(line));
}

void WaitingLines::RenewLapse(Waiter& waiter) {
  if (waiter.lapse.has_value()) loop_.Cancel(*waiter.lapse);
  waiter.lapse = loop_.RunAt(clock_.Now() + (waiter.turns > 0 ? kReservationTime : kPlaceLife), [this, &waiter] {
    waiter.lapse.reset();
    if (!waiter.claim.expired()) return RenewLapse(waiter);
    const WaiterId id = waiter.rank.second;
    if (waiter.turns > 0) senders_[id.sender].silent = true;
    Leave(id);
  });
}

WaitingLines::Signal WaitingLines::AwaitCall(const WaiterId& id, const std::shared_ptr<void>& claim) {
  Waiter& waiter = waiters_.at(id);
  Tell(waiter, /*called=*/false);
  Signal call = waiter.call.emplace();
  waiter.claim = claim;
  if (waiter.turns > 0) {
    Tell(waiter, /*called=*/true);
  } else if (probe_(id.partition, waiter.job)) {
    // The key may have changed under another sequencer, or while this waiter's sender was silent.
    for (const LinePtr& line : waiter.lines) {
      if (!line->reserved || waiter.rank < line->next) BeginPass(line);
    }
  }
  return call;
}

bool WaitingLines::HasTurn(const WaiterId& id) const {
  const auto known = waiters_.find(id);
  return known != waiters_.end() && known->second.turns > 0;
}

void WaitingLines::PassTurn(const WaiterId& id) {
  const auto known = waiters_.find(id);
  if (known == waiters_.end()) return;
  Waiter& waiter = known->second;
  for (const LinePtr& line : waiter.lines) {
    if (line->turn != &waiter) continue;
    line->unserved.insert(line->places.at(waiter.rank).kind);
    EndTurn(line);
  }
  RenewLapse(waiter);
}

void WaitingLines::Leave(const WaiterId& id) {
  const auto known = waiters_.find(id);
  if (known == waiters_.end()) return;
  Waiter& waiter = known->second;
  for (const LinePtr& line : waiter.lines) {
    const uint64_t kind = line->places.extract(waiter.rank).mapped().kind;
    if (--line->kinds[kind] == 0) {
      line->kinds.erase(kind);
      line->unserved.erase(kind);
    }
    if (line->turn == &waiter) EndTurn(line);
    if (line->places.empty()) lines_.erase({line->key.bucket, line->key.key});
  }
  Tell(waiter, /*called=*/false);
  if (waiter.lapse.has_value()) loop_.Cancel(*waiter.lapse);
  if (--senders_[id.sender].waiters == 0) senders_.erase(id.sender);
  HENGE_CHECK(bytes_ >= waiter.bytes);
  bytes_ -= waiter.bytes;
  waiters_.erase(known);
}

void WaitingLines::Dismiss(PartitionId partition) {
  while (HasWaiters(partition)) Leave(waiters_.lower_bound({partition})->first);
}

void WaitingLines::OnChange(const RecordKey& key, const std::optional<WaiterId>& claimant) {
  const LinePtr line = FindLine(key);
  // A change made by the blocked command whose turn it is doesn't restart the visit of the queue. That command only
  // takes from the key, which can't help the commands ahead of it.
  if (line != nullptr && (line->turn == nullptr || line->turn->rank.second != claimant)) BeginPass(line);
}

std::optional<WaitingLines::Signal> WaitingLines::AwaitKey(const RecordKey& key,
                                                           const std::optional<WaiterId>& claimant) {
  const LinePtr line = FindLine(key);
  if (line == nullptr || !line->reserved) return std::nullopt;
  const auto known = claimant.has_value() ? waiters_.find(*claimant) : waiters_.end();
  if (known == waiters_.end()) return line->held.emplace_back();
  // The rerun of a blocked command (a claim) waits only for commands that blocked earlier, so two claims never wait for
  // each other.
  if (line->turn == nullptr || line->turn->rank >= known->second.rank) return std::nullopt;
  return line->later_claims.emplace_back();
}

WaitingLines::Signal WaitingLines::AwaitServed(const RecordKey& key) {
  const LinePtr line = FindLine(key);
  HENGE_CHECK(line != nullptr);
  return line->held.emplace_front();
}

void WaitingLines::BeginPass(const LinePtr& line) {
  line->next = {};
  line->unserved.clear();
  if (std::exchange(line->reserved, true)) return;
  to_advance_.push_back(line);
  PumpSoon();
}

void WaitingLines::Advance(const LinePtr& line) {
  const bool any_left = line->unserved.size() < line->kinds.size();
  for (auto at = line->places.lower_bound(line->next); any_left && at != line->places.end(); ++at) {
    const auto& [rank, place] = *at;
    if (line->unserved.contains(place.kind) || senders_[rank.second.sender].silent) continue;
    line->next = rank;
    if (probe_(rank.second.partition, place.waiter->job)) return GiveTurn(*line, *place.waiter);
    line->unserved.insert(place.kind);
    return to_advance_.push_back(line);
  }
  line->reserved = false;
  to_release_.push_back(line);
}

void WaitingLines::GiveTurn(Line& line, Waiter& waiter) {
  line.turn = &waiter;
  if (++waiter.turns == 1) RenewLapse(waiter);
  Tell(waiter, /*called=*/true);
  // If the queue moves fast, the next blocked commands are woken early, so that their requests to run again have
  // arrived when their turns come.
  const int64_t period = clock_.Now().time_since_epoch() / kCallAheadPeriod;
  if (period != line.period) {
    line.former_turns = period == line.period + 1 ? line.turns : 0;
    line.turns = 0;
    line.period = period;
  }
  size_t ahead = std::min(std::max(line.turns, line.former_turns), kCallsAheadMax);
  ++line.turns;
  for (auto at = line.places.upper_bound(waiter.rank); ahead > 0 && at != line.places.end(); ++at, --ahead) {
    if (at->second.waiter->claim.expired()) Tell(*at->second.waiter, /*called=*/true);
  }
}

void WaitingLines::EndTurn(const LinePtr& line) {
  HENGE_CHECK(line->turn != nullptr && line->turn->turns > 0);
  --std::exchange(line->turn, nullptr)->turns;
  to_advance_.push_back(line);
  for (const Signal& claim : std::exchange(line->later_claims, {})) to_signal_.emplace_back(claim, absl::OkStatus());
  PumpSoon();
}

void WaitingLines::Tell(Waiter& waiter, bool called) {
  const std::optional<Signal> call = std::exchange(waiter.call, std::nullopt);
  if (!call.has_value() || call->is_set()) return;
  to_signal_.emplace_back(*call, called ? absl::OkStatus() : absl::CancelledError());
  PumpSoon();
}

void WaitingLines::Pump() {
  if (std::exchange(pumping_, true)) return;
  int steps = 0;
  while (steps < kPumpStepsMax && Step()) ++steps;
  pumping_ = false;
  if (steps == kPumpStepsMax) PumpSoon();
}

bool WaitingLines::Step() {
  const auto take_first = [](auto& queue) {
    auto first = std::move(queue.front());
    queue.pop_front();
    return first;
  };
  if (!to_advance_.empty()) {
    Advance(take_first(to_advance_));
  } else if (!to_signal_.empty()) {
    auto [signal, status] = take_first(to_signal_);
    signal.Set(std::move(status));
  } else if (to_release_.empty()) {
    return false;
  } else if (Line& line = *to_release_.front(); line.reserved || line.held.empty()) {
    to_release_.pop_front();
  } else {
    // The jobs that were waiting for the key resume one at a time, because each may change the key and so reserve it
    // again.
    take_first(line.held).Set(absl::OkStatus());
  }
  return true;
}

void WaitingLines::PumpSoon() {
  if (pumping_ || std::exchange(pump_posted_, true)) return;
  loop_.Post([this] {
    pump_posted_ = false;
    Pump();
  });
}

}  // namespace henge
