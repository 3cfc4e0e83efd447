// Limits the client requests in a shard by the time that they wait in its queue.
//
// A pure value, loop-affine. The wait is the time from the decoding of a request until its shard begins it. It
// therefore reflects all work of the shard, also that of peers. After a burst, some requests wait. If all requests of
// an interval wait too long, the queue never empties, and the limit shrinks. It grows again once a request finds a
// short queue. While the limit is reduced, writes may use only a part of it, so that they are refused before reads.
// Requests of peers are not counted here.
//
// After a pause of the whole process, a shard also finds a queue. It has twice the length of the pause to catch up
// before the limit shrinks.
#pragma once

#include <cstdint>

#include "core/base/time.h"

namespace henge {

struct QueueLimitOptions {
  int most = 4096;                                    // requests in flight, while nobody waits for long
  int least = 512;                                    // under any load; enough to fill the batches of the store
  Duration wait_max = std::chrono::milliseconds(25);  // above this, the shortest wait in an interval shows a queue
  Duration interval = std::chrono::milliseconds(100);
};

class QueueLimit {
 public:
  explicit QueueLimit(QueueLimitOptions options) : options_(options), limit_(options.most) {}

  // A request has `waited` until its shard began it, while `in_flight` others were in progress.
  void Observe(Duration waited, int in_flight, MonotonicTime now);

  enum class Work : uint8_t { kRead, kWrite };
  // Whether one more request may join `in_flight` others.
  bool Admits(Work work, int in_flight) const { return in_flight < (work == Work::kRead ? limit_ : WriteLimit()); }
  int limit() const { return limit_; }

  // Counts a refusal, and returns how long the client should wait. The time grows with the number of recent refusals
  // for each admitted request. `random` is uniform. It spreads the clients that were refused at the same time.
  Duration Refuse(uint64_t random);

 private:
  int WriteLimit() const;
  void EndInterval(int in_flight, MonotonicTime now);

  const QueueLimitOptions options_;
  int limit_;
  Duration least_wait_ = Duration::max();  // of this interval
  MonotonicTime ends_at_{};                // of this interval
  MonotonicTime seen_at_{};                // the last request
  MonotonicTime catches_up_until_{};       // after a pause
  bool stands_ = true;                     // all requests of the last interval had to wait; assumed at first
  // Requests of the present and of the last interval.
  uint64_t arrived_ = 0, refused_ = 0, arrived_before_ = 0, refused_before_ = 0;
};

}  // namespace henge
