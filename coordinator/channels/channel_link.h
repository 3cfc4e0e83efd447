// ChannelLink sends this node's published messages to one other member: in order, one batch at a time, and each batch
// until the member has answered (T67).
//
// A client waits only briefly for the member's answer. But once the queue is full, publishers wait for room. Only if
// the member seems to have failed do they go on, and the messages that the queue can't take are then dropped.
//
// The ChannelHub and the call in flight share its ownership; control loop only.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "coordinator/channels/channel_call.h"
#include "coordinator/channels/member_wait.h"
#include "coordinator/channels/subscriber_directory.h"
#include "core/base/check.h"
#include "core/base/figures.h"
#include "core/runtime/environment.h"

namespace henge {

// How long a sender skips a member that has reported no subscribers, unless that member asks it to resume earlier. It
// is short, because the member's next subscriber has to wait it out if the sender is slow.
inline constexpr Duration kQuietTime = kMemberWaitMin;
// Publishers wait while this many bytes are queued for the subscribers of one member.
inline constexpr size_t kChannelQueueBytesMax = size_t{16} << 20;
// A member seems to have failed if it doesn't answer a batch within this time, and one more second for each MiB. As
// long as its own heartbeats arrive, the link may only be slow, and the batch is given more time.
inline constexpr Duration kChannelBatchTime = std::chrono::seconds(5);
// A member is gone if it has answered no batch for this long.
inline constexpr Duration kMemberGoneTime = std::chrono::seconds(10);

// Follows some messages to all members, and sums their receivers. `holds` is a reference count: one for the publisher,
// and one for each thing that it waits for. `done` runs when Release() brings it to 0.
struct Publication {
  using Done = absl::AnyInvocable<void(Publication&)>;

  Done done;
  std::vector<int64_t> receivers = {};
  bool has_missed_member = false;  // True if a client has not waited for a member that the messages are queued for.
  size_t holds = 1;

  void Release() {
    HENGE_CHECK(holds > 0);
    if (--holds == 0) done(*this);
  }
};
using PublicationPtr = std::shared_ptr<Publication>;

// What waits for some messages. Either may be null.
struct MessageWaiters {
  PublicationPtr client = nullptr;    // Waits for the members that answer in time, and for room.
  PublicationPtr delivery = nullptr;  // Waits for all members that are not gone.
};

// The parts that all links of a hub share. They outlive the loop.
struct ChannelLinkParts {
  ShardEnvironment env;
  const SubscriberDirectory& directory;
  Counter& dropped;
  std::function<void()> on_room_change;  // Runs when a link's is_full() has changed.
  const bool& stamps_messages;           // True from kLevelOfKeptMessages on.
};

class ChannelLink : ChannelLinkParts, public std::enable_shared_from_this<ChannelLink> {
 public:
  ChannelLink(const ChannelLinkParts& parts, MemberId member)
      : ChannelLinkParts(parts), member_(member), session_(env.random.Next64()) {}

  // Queues the messages of `run`, which were published at `born`, unless the member has recently reported that it has
  // no subscribers.
  void Send(const MessageRun& run, MonotonicTime born, const MessageWaiters& waiters);
  // Resumes sending, because the member has a subscriber again.
  void Wake();
  // Drops the queue, because the member has left the cluster.
  void Close();

  bool answers() const { return health_ == Health::kAnswers; }
  // Returns true while the publishers of messages that have a subscriber at the member must wait.
  bool is_full() const { return is_full_; }
  // Returns true while messages are queued, unless the member seems to have failed.
  bool is_sending() const { return !queue_.empty() && health_ < Health::kFailed; }

 private:
  enum class Health : uint8_t {
    kAnswers,
    kLate,    // Clients don't wait for the member's answer, but they do wait for room.
    kFailed,  // No publisher waits for the member. The replicas still keep its messages.
    kGone,    // Nothing waits for the member.
  };
  struct Queued {
    ChannelMessagePtr message;
    uint64_t stream;
    uint64_t number;
    MonotonicTime born;
    MessageWaiters waiters;
    size_t index;   // The message's position in `waiters.client->receivers`.
    bool is_heard;  // True if the message counts in `heard_bytes_`.
  };

  // Lets `client` go on without the member's answer about its message at `index`.
  void Skip(Publication& client, size_t index, const ChannelMessage& message) const;
  void SendBatch();
  // Sends the current batch, for the first time or as a retry.
  void Transmit();
  void OnAnswer(const absl::StatusOr<ChannelAnswer>& answer, MonotonicTime sent_at);
  void OnFailure(const absl::Status& why);
  // Removes the first `count` messages. `receivers` are the member's counts for them, as far as it has sent any.
  void Pop(size_t count, const std::vector<uint32_t>& receivers);
  // Lowers the health, and releases the publications that don't wait for such a member.
  void Degrade(Health health);
  void UpdateRoom();

  const MemberId member_;
  const uint64_t session_;
  uint64_t sequence_ = 0;
  std::deque<Queued> queue_;
  size_t bytes_ = 0;
  // The part of `bytes_` that has a subscriber at the member. A short queue leaves it uncounted, to save the lookups.
  size_t heard_bytes_ = 0;
  size_t in_flight_ = 0;              // The number of messages in the current batch. They are at the front of `queue_`.
  MonotonicTime unanswered_since_{};  // When the first batch since the member's last answer was sent.
  int timeouts_ = 0;                  // The number of calls that have timed out since the last quick answer.
  Health health_ = Health::kAnswers;
  MemberWait wait_;
  bool is_full_ = false;
  std::vector<PublicationPtr> awaiting_room_;
  MonotonicTime quiet_until_{};
  // True if Wake() was called after the current batch was first sent. If the batch's answer reports no subscribers,
  // that report may be out of date.
  bool woken_ = false;
  bool is_closed_ = false;
};

}  // namespace henge
