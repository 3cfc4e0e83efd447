#include "coordinator/channels/channel_link.h"

#include <utility>

#include "core/base/check.h"
#include "core/model/messages/expired_events.h"

namespace henge {
namespace {

constexpr size_t kChannelBatchBytes = size_t{1} << 20;
// Timeout of one batch of messages. It is longer than the kChannelTimeout that publishers wait, so that a short pause
// of the receiving member loses no message.
constexpr Duration kChannelBatchTime = std::chrono::seconds(5);
// After this many consecutive timeouts the member counts as failed rather than slow, and batches are not retried.
constexpr int kChannelTimeoutsMax = 24;

}  // namespace

void ChannelLink::Send(const std::vector<ChannelMessagePtr>& messages,
                       const std::shared_ptr<Publication>& publication) {
  if (env_.clock.Now() < quiet_until_) return;
  const bool awaited = publication != nullptr && !silent_;
  for (size_t i = 0; i < messages.size(); ++i) {
    if (!awaited && bytes_ >= kChannelQueueBytesMax) {
      ++dropped_;
      continue;
    }
    if (awaited) ++publication->holds;
    queue_.push_back({messages[i], awaited ? publication : nullptr, i});
    bytes_ += QueuedBytes(*messages[i]);
  }
  SendBatch();
}

void ChannelLink::Wake() {
  quiet_until_ = {};
  woken_ = true;
}

void ChannelLink::SendBatch() {
  if (in_flight_ > 0 || queue_.empty()) return;
  ++sequence_;
  for (size_t bytes = 0; in_flight_ < queue_.size() && bytes < kChannelBatchBytes; ++in_flight_) {
    bytes += QueuedBytes(*queue_[in_flight_].message);
  }
  Transmit();
}

// Returns true if the batch has timed out and holds an `expired` event. A retry is safe, because the member recognizes
// a repeated batch by its sequence number.
bool ChannelLink::MustRepeat() const {
  if (!silent_ || timeouts_ >= kChannelTimeoutsMax) return false;
  for (size_t i = 0; i < in_flight_; ++i) {
    if (IsExpiredEvent(*queue_[i].message)) return true;
  }
  return false;
}

void ChannelLink::Transmit() {
  HENGE_CHECK(in_flight_ > 0 && in_flight_ <= queue_.size());
  ChannelCall call{.session = session_, .sequence = sequence_};
  for (size_t i = 0; i < in_flight_; ++i) call.messages.push_back(queue_[i].message);
  woken_ = false;
  const MonotonicTime now = env_.clock.Now();
  const TimerId timeout =
      env_.executor.RunAt(now + kChannelTimeout, [self = shared_from_this()] { self->ReleasePublishers(); });
  env_.transport.Call(member_, call.Encode(), now + kChannelBatchTime,
                      [self = shared_from_this(), timeout, now](const absl::StatusOr<PeerReply>& reply) {
                        self->env_.executor.Cancel(timeout);
                        self->OnAnswer(ChannelAnswer::Decode(reply), now);
                      });
}

void ChannelLink::OnAnswer(const absl::StatusOr<ChannelAnswer>& answer, MonotonicTime sent_at) {
  silent_ = absl::IsDeadlineExceeded(answer.status());
  timeouts_ = silent_ ? timeouts_ + 1 : 0;
  if (MustRepeat()) return Transmit();
  if (!answer.ok()) dropped_ += in_flight_;
  if (answer.ok() && answer->quiet && !woken_) quiet_until_ = sent_at + kQuietTime;
  for (size_t i = 0; i < in_flight_; ++i) {
    const Queued sent = std::move(queue_.front());
    queue_.pop_front();
    bytes_ -= QueuedBytes(*sent.message);
    if (sent.publication == nullptr) continue;
    if (answer.ok() && i < answer->counts.size()) sent.publication->receivers[sent.index] += answer->counts[i];
    sent.publication->Release();
  }
  in_flight_ = 0;
  SendBatch();
}

void ChannelLink::ReleasePublishers() {
  silent_ = true;
  for (Queued& queued : queue_) {
    if (queued.publication != nullptr) std::exchange(queued.publication, nullptr)->Release();
  }
}

}  // namespace henge
