#include "coordinator/watch/signal_feed.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/backoff.h"

namespace henge {
namespace {

// Timeout of a poll, in addition to the time for which the member may hold it.
constexpr Duration kPollAnswerTime = std::chrono::seconds(1);
constexpr Duration kPollPauseFirst = std::chrono::milliseconds(50);
constexpr int kPollPauseDoublingsMax = 4;

}  // namespace

SignalFeed::SignalFeed(ShardEnvironment environment, ReplicaCaller& members, MemberId member, WatchScope scope,
                       Listener listener)
    : env_(environment),
      members_(members),
      member_(member),
      listener_(std::move(listener)),
      poll_{.subscription = env_.random.Next64(), .scope = std::move(scope)} {}

void SignalFeed::Poll() {
  const Duration timeout = kPollAnswerTime + (poll_.session == 0 ? Duration{0} : kPollHold);
  members_.Call(member_, ControlRequest{ControlKind::kSignals, poll_.Encode()}, env_.clock.Now() + timeout,
                [weak = weak_from_this()](absl::StatusOr<PeerReply> reply) {
                  if (const std::shared_ptr<SignalFeed> self = weak.lock()) self->OnAnswer(std::move(reply));
                });
}

void SignalFeed::End() {
  poll_.ends = true;
  members_.Call(member_, ControlRequest{ControlKind::kSignals, poll_.Encode()}, env_.clock.Now() + kPollAnswerTime,
                [](const absl::StatusOr<PeerReply>&) {});
}

void SignalFeed::OnAnswer(absl::StatusOr<PeerReply> reply) {
  tried_ = true;
  const absl::StatusOr<SignalAnswer> answer =
      reply.ok() ? SignalAnswer::Decode(std::get<ControlReply>(*reply).body) : reply.status();
  if (!answer.ok()) {
    const Duration pause = BackoffAfter(failures_, kPollPauseFirst, kPollPauseDoublingsMax);
    env_.executor.RunAt(env_.clock.Now() + pause, [weak = weak_from_this()] {
      if (const std::shared_ptr<SignalFeed> self = weak.lock()) self->Poll();
    });
    // Changes may be missed from the first failure on, so the listener is told at once. A watch then reads its keys
    // again, which also shows whether this node itself is cut off.
    if (failures_++ == 0) listener_.on_gap();
    return;
  }
  failures_ = 0;
  const bool is_new = std::exchange(poll_.session, answer->session) != answer->session;
  poll_.sequence = answer->sequence;
  Poll();
  is_new ? listener_.on_gap() : listener_.on_signals(answer->keys);
}

}  // namespace henge
