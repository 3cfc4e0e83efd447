// Predicates for the key event `expired`. Other events come from a client's command, which the client retries after a
// failure. Nothing repeats an expiry, so several components take care not to lose this event.
#pragma once

#include "core/model/messages/command_message.h"
#include "core/model/messages/key_events.h"
#include "core/model/ring/bucket.h"

namespace henge {

// Returns whether the mask `key_events` of a bucket enables the event `expired`.
inline bool HasExpiredEvent(uint32_t key_events) {
  return (key_events & KeyEventBit('x')) != 0 && (key_events & (KeyEventBit('K') | KeyEventBit('E'))) != 0;
}

// Returns whether the bucket publishes `expired` for every key that expires.
inline bool PublishesExpired(const Bucket& bucket) {
  return bucket.typed && !bucket.cache.has_value() && HasExpiredEvent(bucket.key_events);
}

inline bool IsExpiredEvent(const ChannelMessage& message) {
  if (message.database < 0) return false;
  return message.channel.starts_with("__keyspace@") ? message.payload == "expired"
                                                    : message.channel.ends_with(":expired");
}

}  // namespace henge
