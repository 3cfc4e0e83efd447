#include "coordinator/channels/channel_link.h"

#include <algorithm>
#include <utility>

#include "coordinator/channels/message_numbers.h"
#include "core/base/check.h"

namespace henge {
namespace {

using std::chrono::milliseconds;

constexpr size_t kChannelBatchBytes = size_t{1} << 20;
// The timeout of a batch doubles this often, so that a large message gets through a slow link in the end.
constexpr int kBatchTimeDoublingsMax = 3;
// A member also seems to have failed if its connection is broken for this long.
constexpr Duration kReconnectTime = milliseconds(500);
constexpr Duration kRetryPause = milliseconds(20);
constexpr Duration kRetryPauseOfFailedMember = milliseconds(200);

}  // namespace

void ChannelLink::Skip(Publication& client, size_t index, const ChannelMessage& message) const {
  client.has_missed_member = client.has_missed_member || health_ != Health::kGone;
  if (health_ == Health::kLate) client.receivers[index] += CountReceivers(directory.CountsAt(member_), message);
}

// The directory may be out of date, so a message for which it knows no subscriber is sent as well. But no publisher
// waits for room for such a message: a slow member must not hold up the channels that nobody hears there.
void ChannelLink::Send(const MessageRun& run, MonotonicTime born, const MessageWaiters& waiters) {
  HENGE_CHECK(!is_closed_);
  if (env.clock.Now() < quiet_until_) return;
  const MessageWaiters awaiting{answers() ? waiters.client : nullptr,
                                health_ != Health::kGone ? waiters.delivery : nullptr};
  bool has_heard = false;
  for (size_t i = 0; i < run.messages.size(); ++i) {
    const ChannelMessage& message = *run.messages[i];
    const bool is_heard = bytes_ >= kChannelBatchBytes && CountReceivers(directory.CountsAt(member_), message) > 0;
    const size_t bytes_of_kind = is_heard ? heard_bytes_ : bytes_ - heard_bytes_;
    const bool may_exceed = is_heard ? health_ < Health::kFailed : awaiting.client != nullptr;
    if (bytes_of_kind >= kChannelQueueBytesMax && !may_exceed) {
      if (is_heard || health_ >= Health::kFailed) ++dropped;
      continue;
    }
    if (awaiting.client != nullptr) ++awaiting.client->holds;
    if (awaiting.delivery != nullptr) ++awaiting.delivery->holds;
    if (waiters.client != awaiting.client) Skip(*waiters.client, i, message);
    queue_.push_back({run.messages[i], run.stream, run.stream == 0 ? 0 : run.first + i, born, awaiting, i, is_heard});
    bytes_ += QueuedBytes(message);
    if (is_heard) heard_bytes_ += QueuedBytes(message);
    has_heard = has_heard || is_heard;
  }
  UpdateRoom();
  if (waiters.client != nullptr && has_heard && is_full_) {
    ++waiters.client->holds;
    awaiting_room_.push_back(waiters.client);
  }
  SendBatch();
}

void ChannelLink::Wake() {
  quiet_until_ = {};
  woken_ = true;
}

void ChannelLink::Close() {
  is_closed_ = true;
  in_flight_ = 0;
  Pop(queue_.size(), {});
}

void ChannelLink::SendBatch() {
  if (in_flight_ > 0 || queue_.empty()) return;
  ++sequence_;
  for (size_t bytes = 0; in_flight_ < queue_.size() && bytes < kChannelBatchBytes; ++in_flight_) {
    bytes += QueuedBytes(*queue_[in_flight_].message);
  }
  woken_ = false;
  if (health_ == Health::kAnswers) unanswered_since_ = env.clock.Now();
  Transmit();
}

// A retry is safe, because the member recognises a repeated batch by its sequence number.
void ChannelLink::Transmit() {
  if (is_closed_) return;
  HENGE_CHECK(in_flight_ > 0 && in_flight_ <= queue_.size());
  const MonotonicTime now = env.clock.Now();
  ChannelCall call{.session = session_, .sequence = sequence_};
  size_t bytes = 0;
  for (size_t i = 0; i < in_flight_; ++i) {
    const Queued& queued = queue_[i];
    call.messages.push_back(queued.message);
    call.stamps.push_back({queued.stream, queued.number, AgeMs(queued.born, now)});
    // A numbered message proves that all members know stamps, even if this node's cluster state is behind.
    if (stamps_messages || queued.stream != 0) call.op = ChannelCall::Op::kPublishStamped;
    bytes += QueuedBytes(*queued.message);
  }
  const Duration timeout = (kChannelBatchTime + std::chrono::seconds(bytes >> 20)) *
                           (int64_t{1} << std::min(timeouts_, kBatchTimeDoublingsMax));
  // Without stamps no other member can keep a client's messages, so the client waits longer.
  const Duration wait = stamps_messages ? wait_.For(bytes) : kChannelTimeout;
  const TimerId late = env.executor.RunAt(now + wait, [self = shared_from_this()] { self->Degrade(Health::kLate); });
  env.transport.Call(member_, call.Encode(), now + timeout,
                     [self = shared_from_this(), late, now](const absl::StatusOr<PeerReply>& reply) {
                       self->env.executor.Cancel(late);
                       self->OnAnswer(ChannelAnswer::Decode(reply), now);
                     });
}

void ChannelLink::OnAnswer(const absl::StatusOr<ChannelAnswer>& answer, MonotonicTime sent_at) {
  if (is_closed_) return;
  if (!answer.ok()) return OnFailure(answer.status());
  const Duration round_trip = env.clock.Now() - sent_at;
  wait_.NoteAnswer(round_trip);
  if (round_trip < kChannelBatchTime / 2) timeouts_ = 0;
  health_ = Health::kAnswers;
  if (answer->quiet && !woken_) quiet_until_ = sent_at + kQuietTime;
  Pop(std::exchange(in_flight_, 0), answer->counts);
  SendBatch();
}

void ChannelLink::OnFailure(const absl::Status& why) {
  const MonotonicTime now = env.clock.Now();
  const bool has_timed_out = absl::IsDeadlineExceeded(why);
  timeouts_ = std::min(timeouts_ + (has_timed_out ? 1 : 0), kBatchTimeDoublingsMax + 1);
  // Without stamps, a member that has restarted would hand old messages to its new subscribers. So a broken connection
  // then costs the batch.
  const bool gives_up = !stamps_messages && !has_timed_out;
  size_t lost = gives_up ? in_flight_ : 0;
  while (lost < queue_.size() && queue_[lost].born + kMessageLife <= now) ++lost;
  if (lost > 0) {
    // The member may have the batch, so the rest of it must not be sent again under a new sequence number.
    lost = std::max(lost, std::exchange(in_flight_, 0));
    dropped += lost;
    Pop(lost, {});
    return SendBatch();
  }
  const Duration silence = now - unanswered_since_;
  const bool is_slow = has_timed_out && timeouts_ <= kBatchTimeDoublingsMax && directory.HearsFrom(member_);
  if (is_slow || (!has_timed_out && silence < kReconnectTime)) {
    Degrade(Health::kLate);
  } else {
    Degrade(silence < kMemberGoneTime ? Health::kFailed : Health::kGone);
  }
  const Duration pause = health_ >= Health::kFailed ? kRetryPauseOfFailedMember : kRetryPause;
  env.executor.RunAt(now + pause, [self = shared_from_this()] { self->Transmit(); });
}

void ChannelLink::Pop(size_t count, const std::vector<uint32_t>& receivers) {
  for (size_t i = 0; i < count; ++i) {
    const Queued sent = std::move(queue_.front());
    queue_.pop_front();
    bytes_ -= QueuedBytes(*sent.message);
    if (sent.is_heard) heard_bytes_ -= QueuedBytes(*sent.message);
    const auto& [client, delivery] = sent.waiters;
    if (delivery != nullptr) delivery->Release();
    if (client == nullptr) continue;
    if (i < receivers.size()) client->receivers[sent.index] += receivers[i];
    client->Release();
  }
  UpdateRoom();
}

void ChannelLink::Degrade(Health health) {
  if (health <= health_) return;
  health_ = health;
  for (Queued& queued : queue_) {
    auto& [client, delivery] = queued.waiters;
    if (delivery != nullptr && health == Health::kGone) std::exchange(delivery, nullptr)->Release();
    if (client == nullptr) continue;
    Skip(*client, queued.index, *queued.message);
    std::exchange(client, nullptr)->Release();
  }
  UpdateRoom();
}

// Clients are released only once half of the queue is free. The jobs of sequencers, which poll for room, thus get their
// turn as well.
void ChannelLink::UpdateRoom() {
  const bool is_full = heard_bytes_ >= kChannelQueueBytesMax && health_ < Health::kFailed;
  if (std::exchange(is_full_, is_full) != is_full) on_room_change();
  if (heard_bytes_ >= kChannelQueueBytesMax / 2 && health_ < Health::kFailed) return;
  for (const PublicationPtr& publication : std::exchange(awaiting_room_, {})) publication->Release();
}

}  // namespace henge
