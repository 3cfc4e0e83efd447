// A Mailbox queues the messages for one subscriber, on their way from the control loop to the loop of its connection.
//
// Thread-safe. The session and the ChannelHub share it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/channels/subscriber_table.h"

namespace henge {

// A subscriber is disconnected if its mailbox or its unsent output exceeds this size.
inline constexpr size_t kSubscriberLagBytesMax = size_t{32} << 20;

class Mailbox final : public Subscriber {
 public:
  struct Letter {
    ChannelMessagePtr message;
    std::optional<std::string> pattern;
  };

  // `wake` runs whenever a message arrives in an empty mailbox.
  Mailbox(uint64_t id, std::function<void()> wake) : id_(id), wake_(std::move(wake)) {}

  uint64_t id() const override { return id_; }

  void Deliver(const ChannelMessagePtr& message, const std::string* pattern) override {
    std::unique_lock lock(mutex_);
    if (bytes_ > kSubscriberLagBytesMax) return;
    bytes_ += QueuedBytes(*message) + (pattern == nullptr ? 0 : pattern->size());
    letters_.push_back({message, pattern == nullptr ? std::nullopt : std::optional(*pattern)});
    if (letters_.size() > 1) return;
    lock.unlock();
    wake_();
  }

  bool empty() {
    const std::lock_guard lock(mutex_);
    return letters_.empty();
  }

  // Removes and returns the queued messages, or returns nullopt once the mailbox has overflowed. If `with_key_events`
  // is false, it leaves the first keyspace notification and everything behind it in the queue. New messages don't call
  // `wake` until the queue has been emptied.
  std::optional<std::vector<Letter>> Take(bool with_key_events = true) {
    const std::lock_guard lock(mutex_);
    if (bytes_ > kSubscriberLagBytesMax) return std::nullopt;
    const auto is_event = [](const Letter& letter) { return letter.message->database >= 0; };
    const auto end = with_key_events ? letters_.end() : std::ranges::find_if(letters_, is_event);
    std::vector<Letter> kept(std::make_move_iterator(end), std::make_move_iterator(letters_.end()));
    letters_.erase(end, letters_.end());
    if (kept.empty()) bytes_ = 0;
    return std::exchange(letters_, std::move(kept));
  }

 private:
  const uint64_t id_;
  const std::function<void()> wake_;
  std::mutex mutex_;
  // Protected by mutex_:
  std::vector<Letter> letters_;
  size_t bytes_ = 0;
};

}  // namespace henge
