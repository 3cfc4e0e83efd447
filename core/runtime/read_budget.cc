#include "core/runtime/read_budget.h"

#include <algorithm>
#include <chrono>

namespace henge {
namespace {

// Other threads and other shards free the room of an outlet, so the budget looks for it while requests wait.
constexpr Duration kRoomLookPeriod = std::chrono::milliseconds(1);
// The requests that begin after one look. Others use the loop in between.
constexpr size_t kGrantsPerLookMax = 256;
// One part in so many of a request's time stays for the read.
constexpr int kTimeShareOfRead = 10;

absl::Status NoMemoryError() {
  return absl::ResourceExhaustedError(
      "too many large records are being read, or wait for their clients to read them: ask for less at once");
}

}  // namespace

ReadBudget::Ticket& ReadBudget::Ticket::operator=(Ticket&& other) noexcept {
  if (this == &other) return *this;
  if (bytes_ > 0) Release();
  used_ = std::move(other.used_);
  outlet_ = other.outlet_;
  bytes_ = std::exchange(other.bytes_, 0);
  return *this;
}

void ReadBudget::Ticket::Release() {
  *used_ -= bytes_;
  if (outlet_ != nullptr) outlet_->Release(bytes_);
}

bool ReadBudget::CoverLarge(Ticket* ticket, size_t bytes, ReplyOutlet* outlet) {
  const bool overtakes = ticket->bytes_ == 0 && waiting_ > 0 && (starved_ || line_of_.contains(outlet));
  return !overtakes && Fits(bytes - ticket->bytes_, ticket->bytes_) &&
         Grow(ticket, bytes, outlet) == ReplyOutlet::Room::kReserved;
}

ReplyOutlet::Room ReadBudget::Grow(Ticket* ticket, size_t bytes, ReplyOutlet* outlet) {
  const size_t more = bytes - ticket->bytes_;
  const ReplyOutlet::Room room = outlet == nullptr ? ReplyOutlet::Room::kReserved : outlet->Reserve(more, clock_.Now());
  if (room != ReplyOutlet::Room::kReserved) return room;
  *used_ += more;
  ticket->used_ = used_;
  ticket->outlet_ = outlet;
  ticket->bytes_ = bytes;
  return room;
}

// A guess that is too small costs a second read, so it rises at once and falls slowly.
void ReadBudget::NoteSize(ReplyOutlet* outlet, size_t bytes) {
  const auto found = line_of_.find(outlet);
  if (found == line_of_.end()) return;
  size_t& expected = found->second->expected_bytes;
  expected = std::max(bytes + bytes / 16, expected - expected / 4);
}

void ReadBudget::Wait(size_t bytes, ReplyOutlet* outlet, MonotonicTime deadline, Done done) {
  if (!closed_.ok()) return done(closed_);
  const auto found = line_of_.find(outlet);
  if (waiting_ >= kWaitingMax || (found != line_of_.end() && found->second->size() >= kWaitingPerOutletMax)) {
    return done(NoMemoryError());
  }
  const auto line = found != line_of_.end() ? found->second : lines_.emplace(lines_.end());
  line->outlet = outlet;
  line_of_[outlet] = line;
  if (bytes > 0) NoteSize(outlet, bytes);
  const MonotonicTime until = deadline - std::max(deadline - clock_.Now(), Duration{0}) / kTimeShareOfRead;
  (bytes > 0 ? line->sized : line->unsized).push_back({bytes, until, std::move(done)});
  expires_at_ = std::min(expires_at_, until);
  ++waiting_;
  ++waits_;
  LookLater();
}

void ReadBudget::LookLater() {
  if (waiting_ == 0 || std::exchange(looks_later_, true)) return;
  loop_.RunAt(clock_.Now() + kRoomLookPeriod, [this, alive = std::weak_ptr<bool>(alive_)] {
    if (!alive.expired()) Look();
  });
}

// A line that gets room goes to the end. So one that has to wait for its outlet is asked first the next time.
void ReadBudget::Look() {
  looks_later_ = false;
  starved_ = false;
  Answers answers;
  if (const MonotonicTime now = clock_.Now(); now >= expires_at_) Expire(now, &answers);
  const size_t most = answers.size() + kGrantsPerLookMax;
  for (auto line = lines_.begin(); line != lines_.end() && !starved_ && answers.size() < most;) {
    const auto next = std::next(line);
    if (line->size() > 0 && Serve(*line, &answers)) {
      if (next == lines_.end()) continue;
      lines_.splice(lines_.end(), lines_, line);
    }
    line = next;
  }
  Answer(std::move(answers));
}

void ReadBudget::Expire(MonotonicTime now, Answers* answers) {
  expires_at_ = MonotonicTime::max();
  for (Line& line : lines_) {
    for (std::deque<Waiter>* waiters : {&line.sized, &line.unsized}) {
      for (Waiter& waiter : *waiters) {
        if (waiter.until > now) {
          expires_at_ = std::min(expires_at_, waiter.until);
        } else {
          answers->emplace_back(std::move(waiter.done), closed_.ok() ? NoMemoryError() : closed_);
        }
      }
      std::erase_if(*waiters, [now](const Waiter& waiter) { return waiter.until <= now; });
    }
  }
}

bool ReadBudget::Serve(Line& line, Answers* answers) {
  std::deque<Waiter>& waiters = line.sized.empty() ? line.unsized : line.sized;
  const size_t bytes = line.sized.empty() ? line.expected_bytes : waiters.front().bytes;
  absl::StatusOr<Ticket> ticket = Ticket();
  if (bytes > kSmallRecordBytes) {
    starved_ = !Fits(bytes, 0);
    const ReplyOutlet::Room room = starved_ ? ReplyOutlet::Room::kLater : Grow(&*ticket, bytes, line.outlet);
    if (room == ReplyOutlet::Room::kLater) return false;
    if (room == ReplyOutlet::Room::kClosed) ticket = absl::CancelledError("the caller has gone");
  }
  answers->emplace_back(std::move(waiters.front().done), std::move(ticket));
  waiters.pop_front();
  return true;
}

// The callbacks may wait again, so they run only now. An outlet may end with its last request, so no empty line stays.
void ReadBudget::Answer(Answers answers) {
  waiting_ -= answers.size();
  std::erase_if(lines_, [this](const Line& line) { return line.size() == 0 && line_of_.erase(line.outlet) > 0; });
  LookLater();
  for (auto& [done, ticket] : answers) done(std::move(ticket));
}

void ReadBudget::Close(absl::Status why) {
  closed_ = std::move(why);
  Answers answers;
  Expire(MonotonicTime::max(), &answers);
  Answer(std::move(answers));
}

void ReadBudget::Stop() {
  closed_ = absl::UnavailableError("this node is shutting down: ask another one");
  alive_.reset();
  line_of_.clear();
  lines_.clear();
  waiting_ = 0;
}

}  // namespace henge
