// The key event `expired`. No client's retry makes up for one that is lost, so several parts take care of it. Pure.
#pragma once

#include "core/model/messages/command_message.h"
#include "core/model/messages/key_events.h"
#include "core/model/ring/bucket.h"

namespace henge {

// Whether a bucket with these Bucket::key_events asks for this event.
inline bool HasExpiredEvent(uint32_t key_events) {
  return (key_events & KeyEventBit('x')) != 0 && (key_events & (KeyEventBit('K') | KeyEventBit('E'))) != 0;
}

// Whether each key of the bucket that expires has this event.
inline bool PublishesExpired(const Bucket& bucket) {
  return bucket.typed && !bucket.cache.has_value() && HasExpiredEvent(bucket.key_events);
}

inline bool IsExpiredEvent(const ChannelMessage& message) {
  if (message.database < 0) return false;
  return message.channel.starts_with("__keyspace@") ? message.payload == "expired"
                                                    : message.channel.ends_with(":expired");
}

}  // namespace henge
