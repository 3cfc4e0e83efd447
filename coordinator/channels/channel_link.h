// ChannelLink sends this node's published messages to one other member: in order, at most once, one batch at a time.
//
// The ChannelHub and the call in flight share its ownership; control loop only.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "coordinator/channels/channel_call.h"
#include "core/base/check.h"
#include "core/base/figures.h"
#include "core/runtime/environment.h"

namespace henge {

// How long a sender skips a member that has reported no subscribers, unless that member asks it to resume earlier.
inline constexpr Duration kQuietTime = std::chrono::seconds(1);
// How long a client waits for a member that doesn't answer.
inline constexpr Duration kChannelTimeout = std::chrono::seconds(1);
// Capacity of the queue to one member. A full queue accepts only messages whose publishers wait for the delivery.
inline constexpr size_t kChannelQueueBytesMax = size_t{16} << 20;

// Sums the receivers of one publisher's messages over all members. `holds` is a reference count: one for the publisher,
// and one for each awaited delivery. `done` runs when Release() brings it to 0.
struct Publication {
  using Done = absl::AnyInvocable<void(std::vector<int64_t> receivers)>;

  std::vector<int64_t> receivers;
  Done done;
  size_t holds = 1;

  void Release() {
    HENGE_CHECK(holds > 0);
    if (--holds == 0) done(std::move(receivers));
  }
};

class ChannelLink : public std::enable_shared_from_this<ChannelLink> {
 public:
  // `dropped` must outlive the loop.
  ChannelLink(ShardEnvironment environment, MemberId member, Counter& dropped)
      : env_(environment), member_(member), session_(env_.random.Next64()), dropped_(dropped) {}

  // Queues `messages`, unless the member has recently reported that it has no subscribers. `publication` is null if no
  // publisher waits for the numbers of receivers.
  void Send(const std::vector<ChannelMessagePtr>& messages, const std::shared_ptr<Publication>& publication);
  // Resumes sending, because the member has a subscriber again.
  void Wake();

 private:
  struct Queued {
    ChannelMessagePtr message;
    std::shared_ptr<Publication> publication;
    size_t index;  // The message's position in `publication->receivers`.
  };

  void SendBatch();
  // Sends the current batch, for the first time or as a retry.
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
  size_t in_flight_ = 0;  // The number of messages in the current batch. They are at the front of `queue_`.
  int timeouts_ = 0;      // The number of consecutive calls that have timed out.
  MonotonicTime quiet_until_{};
  // True if Wake() was called after the current batch was sent. If the batch's answer reports no subscribers, that
  // report may be out of date.
  bool woken_ = false;
  // True while the member's answer is overdue. Publishers don't wait for the member until it answers again.
  bool silent_ = false;
};

}  // namespace henge
