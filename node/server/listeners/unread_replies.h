// Bounds the replies that the clients of a node have not read yet, of all calls together.
//
// A reply stays in memory until its client reads it. Beyond the bound, calls are ended until a quarter of it is
// free. Those that have held the most bytes for the longest time go first: a client that reads holds each reply for a
// moment only.
//
// Large reads don't get that far. They reserve room first, in three quarters of the bound, and wait if there is none.
// While they wait, calls whose clients have stopped reading are ended. This class is the outlet of all single calls.
//
// Thread-safe; outlives the calls.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <set>

#include "absl/status/status.h"
#include "core/base/figures.h"
#include "core/runtime/read_budget.h"

namespace henge {

struct UnreadFigures : FigureSet {
  SharedCounter ended{this, "henge_unread_calls_ended_total",
                      "Calls ended because their clients left too many replies unread."};
  SharedCounter sent{this, "henge_client_sent_bytes_total", "Bytes of replies to clients, without HTTP/2 and TLS."};
};

class UnreadReplies final : public ReplyOutlet {
 public:
  class Call;

  explicit UnreadReplies(size_t bytes_max) : bytes_max_(static_cast<int64_t>(bytes_max)) {}
  UnreadReplies(const UnreadReplies&) = delete;
  UnreadReplies& operator=(const UnreadReplies&) = delete;

  const UnreadFigures& figures() const { return figures_; }

  Room Reserve(size_t bytes, MonotonicTime now) override;
  void Release(size_t bytes) override { reserved_.fetch_sub(static_cast<int64_t>(bytes), std::memory_order_relaxed); }
  bool has_one_caller() const override { return false; }
  // How much more can be reserved.
  size_t reservable() const;
  // What one stream may hold and reserve. It is half of what stays free, so that its small replies still find room.
  size_t share_max() const { return static_cast<size_t>(bytes_max_ / 8); }

 private:
  int64_t Left() const { return bytes_max_ - bytes_.load(std::memory_order_relaxed); }
  void EndSome();
  void EndStalled(MonotonicTime now);
  // Ends calls that have read nothing since the change `since`, until `free_bytes` are free. With mutex_ held.
  void EndUntilFree(int64_t free_bytes, uint64_t since);

  const int64_t bytes_max_;
  std::atomic<int64_t> bytes_ = 0;
  std::atomic<int64_t> reserved_ = 0;
  std::atomic<MonotonicTime> looks_at_{MonotonicTime()};  // for stalled calls; changed under mutex_
  std::atomic<uint64_t> changes_ = 0;                     // of bytes_; they order events without a clock
  UnreadFigures figures_;

  std::mutex mutex_;
  // Protected by mutex_:
  std::set<Call*> calls_;
  uint64_t changes_at_look_ = 0;
};

// The unread replies of one call.
class UnreadReplies::Call {
 public:
  // Ends the call with this error, whatever its client reads. It must not call Over() before it returns. A call without
  // one is never ended.
  using EndFn = std::function<void(const absl::Status&)>;

  Call(UnreadReplies& all, EndFn end);
  ~Call();
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  // More bytes wait for the client.
  void Add(size_t bytes) {
    all_.figures_.sent += bytes;
    Change(static_cast<int64_t>(bytes));
  }
  // The client has read some, or they were dropped.
  void Remove(size_t bytes) { Change(-static_cast<int64_t>(bytes)); }
  // For a caller that counts by itself: so many bytes wait now.
  void Hold(size_t bytes) { Change(static_cast<int64_t>(bytes) - bytes_.load(std::memory_order_relaxed)); }
  // How much more may wait for all clients together.
  size_t room() const { return all_.Left() > 0 ? static_cast<size_t>(all_.Left()) : 0; }
  size_t bytes() const { return static_cast<size_t>(bytes_.load(std::memory_order_relaxed)); }
  UnreadReplies& all() const { return all_; }
  // To be called after Add(), without a lock: ends calls, perhaps this one, if too much waits.
  void KeepBound() {
    if (all_.Left() < 0) all_.EndSome();
  }
  // A spared call is ended only after all others.
  void Spare(bool spared) { spared_.store(spared, std::memory_order_relaxed); }
  // `end` is not called any more once this has returned.
  void Over();

 private:
  friend class UnreadReplies;

  void Change(int64_t bytes);

  UnreadReplies& all_;
  const EndFn end_;
  std::atomic<bool> spared_ = false;
  std::atomic<int64_t> bytes_ = 0;
  std::atomic<uint64_t> since_ = 0;  // the last of all_.changes_ at which the client read, or had nothing to read
  bool ended_ = false;               // protected by all_.mutex_
};

}  // namespace henge
