// Limits the bytes of large records that requests hold in memory. A request that finds no room waits for it.
//
// The size of a record is unknown until it is read. So a request reads first, and then asks Cover() for room. If there
// is none, it drops the record, waits, and reads again. It holds no room while it waits. Small records don't count:
// the limit for the number of requests bounds them. docs/internals/design/0017-read-memory.md gives the reasons.
//
// Loop-affine. Holders of one budget must never wait for requests that need the same budget, also not on another node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/runtime/clock.h"
#include "core/runtime/executor.h"

namespace henge {

// Where the reply to a request waits until its caller has read it, such as a stream. Thread-safe.
class ReplyOutlet {
 public:
  enum class Room : uint8_t { kReserved, kLater, kClosed };

  virtual ~ReplyOutlet() = default;
  // Reserves room for a reply, until Release().
  virtual Room Reserve(size_t bytes, MonotonicTime now) = 0;
  virtual void Release(size_t bytes) = 0;
  // Whether all its requests come from one caller. They then tend to ask for records of one size.
  virtual bool has_one_caller() const = 0;
};

class ReadBudget {
 public:
  static constexpr size_t kSmallRecordBytes = size_t{4} << 10;
  static constexpr size_t kWaitingMax = 8192;
  static constexpr size_t kWaitingPerOutletMax = 4096;

  // Room in the budget and in an outlet. The destructor gives it back. It may outlive the budget, but not the outlet.
  class Ticket {
   public:
    Ticket() = default;
    Ticket(Ticket&& other) noexcept
        : used_(std::move(other.used_)), outlet_(other.outlet_), bytes_(std::exchange(other.bytes_, 0)) {}
    Ticket& operator=(Ticket&& other) noexcept;
    ~Ticket() {
      if (bytes_ > 0) Release();
    }
    size_t bytes() const { return bytes_; }

   private:
    friend class ReadBudget;
    void Release();

    std::shared_ptr<size_t> used_;
    ReplyOutlet* outlet_ = nullptr;
    size_t bytes_ = 0;
  };

  // A record that alone exceeds `bytes_max` gets room once nothing else is held.
  ReadBudget(const Clock& clock, Executor& loop, size_t bytes_max)
      : clock_(clock), loop_(loop), bytes_max_(bytes_max) {}
  ReadBudget(const ReadBudget&) = delete;
  ReadBudget& operator=(const ReadBudget&) = delete;

  // Makes `ticket` hold a record of `bytes`, if there is room and nobody has waited for it. `outlet` may be null.
  bool Cover(Ticket* ticket, size_t bytes, ReplyOutlet* outlet = nullptr) {
    return bytes <= kSmallRecordBytes || bytes <= ticket->bytes_ || CoverLarge(ticket, bytes, outlet);
  }

  // Whether a new request should wait before it reads, because others of its caller wait. It would most likely read for
  // nothing.
  bool ShouldWaitFirst(ReplyOutlet* outlet) const {
    return waiting_ > 0 && outlet != nullptr && outlet->has_one_caller() && line_of_.contains(outlet);
  }
  // A request that has waited has found a record of this size. The next ones are expected to be alike.
  void NoteSize(ReplyOutlet* outlet, size_t bytes);

  // Waits for room for a record of `bytes`, or of the expected size if that is 0. Outlets take turns. `done` runs in a
  // later turn, early enough before `deadline` for the read. RESOURCE_EXHAUSTED if no room came in time; also inside
  // this call if too many wait. CANCELLED if the outlet has closed.
  using Done = absl::AnyInvocable<void(absl::StatusOr<Ticket>)>;
  void Wait(size_t bytes, ReplyOutlet* outlet, MonotonicTime deadline, Done done);

  // Ends all waits with `why`, and later ones too.
  void Close(absl::Status why);
  // Forgets all waits, and doesn't use the loop or an outlet again.
  void Stop();

  size_t waiting() const { return waiting_; }
  uint64_t waits() const { return waits_; }  // since the start

 private:
  struct Waiter {
    size_t bytes = 0;
    MonotonicTime until;
    Done done;
  };
  // The requests of one outlet.
  struct Line {
    ReplyOutlet* outlet = nullptr;
    size_t expected_bytes = 0;
    std::deque<Waiter> sized;  // go first: they have read once
    std::deque<Waiter> unsized;

    size_t size() const { return sized.size() + unsized.size(); }
  };
  using Answers = std::vector<std::pair<Done, absl::StatusOr<Ticket>>>;

  bool CoverLarge(Ticket* ticket, size_t bytes, ReplyOutlet* outlet);
  bool Fits(size_t more, size_t held) const { return *used_ == held || *used_ + more <= bytes_max_; }
  ReplyOutlet::Room Grow(Ticket* ticket, size_t bytes, ReplyOutlet* outlet);
  void LookLater();
  void Look();
  void Expire(MonotonicTime now, Answers* answers);
  // Gives room to the first request of `line`. False if it has to wait on.
  bool Serve(Line& line, Answers* answers);
  void Answer(Answers answers);

  const Clock& clock_;
  Executor& loop_;
  const size_t bytes_max_;
  std::shared_ptr<size_t> used_ = std::make_shared<size_t>(0);
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::list<Line> lines_;  // the one whose turn it is stands first
  absl::flat_hash_map<ReplyOutlet*, std::list<Line>::iterator> line_of_;
  size_t waiting_ = 0;
  uint64_t waits_ = 0;
  MonotonicTime expires_at_ = MonotonicTime::max();  // no wait ends sooner
  bool starved_ = false;                             // the first line waits for the budget, not for its outlet
  bool looks_later_ = false;
  absl::Status closed_;
};

}  // namespace henge
