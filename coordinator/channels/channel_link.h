// Brings the published messages of this node to one other member: in order, at most once, one batch at a time.
//
// Owned by the ChannelHub, and by its own call; control loop only.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "coordinator/channels/channel_call.h"
#include "core/base/figures.h"
#include "core/runtime/environment.h"

namespace henge {

// A member without subscribers gets no messages for so long, unless it wakes the sender.
inline constexpr Duration kQuietTime = std::chrono::seconds(1);
// How long a client waits for a member that is silent.
inline constexpr Duration kChannelTimeout = std::chrono::seconds(1);
// Beyond it, the queue to a member takes only messages whose publishers wait for it.
inline constexpr size_t kChannelQueueBytesMax = size_t{16} << 20;

// The messages of one publisher, until each member has counted their receivers.
struct Publication {
  using Done = absl::AnyInvocable<void(std::vector<int64_t> receivers)>;

  std::vector<int64_t> receivers;
  Done done;
  size_t holds = 1;

  void Release() {
    if (--holds == 0) done(std::move(receivers));
  }
};

class ChannelLink : public std::enable_shared_from_this<ChannelLink> {
 public:
  // `dropped` outlives the loop.
  ChannelLink(ShardEnvironment environment, MemberId member, Counter& dropped)
      : env_(environment), member_(member), session_(env_.random.Next64()), dropped_(dropped) {}

  // `publication` is null if nobody waits.
  void Send(const std::vector<ChannelMessagePtr>& messages, const std::shared_ptr<Publication>& publication);
  // The member has a subscriber again.
  void Wake();

 private:
  struct Queued {
    ChannelMessagePtr message;
    std::shared_ptr<Publication> publication;
    size_t index;  // in it
  };

  void SendBatch();
  // Sends the batch in flight, perhaps once more.
  void Transmit();
  bool MustRepeat() const;
  void OnAnswer(const absl::StatusOr<ChannelAnswer>& answer, MonotonicTime sent_at);
  void ReleasePublishers();

  ShardEnvironment env_;
  const MemberId member_;
  const uint64_t session_;
  Counter& dropped_;
  uint64_t sequence_ = 0;
  std::deque<Queued> queue_;
  size_t bytes_ = 0;
  size_t in_flight_ = 0;  // at the front of the queue
  int timeouts_ = 0;      // in a row
  MonotonicTime quiet_until_{};
  bool woken_ = false;   // since the batch left, so its answer may be older than the subscriber
  bool silent_ = false;  // publishers don't wait until it answers again
};

}  // namespace henge
