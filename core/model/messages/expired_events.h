// The key event `expired`. No client's retry makes up for one that is lost, so several parts take care of it. Pure.
#pragma once

#include "core/model/messages/command_message.h"
#include "core/model/messages/key_events.h"
#include "core/model/ring/bucket.h"

namespace henge {

// Whether each key of the bucket that expires has this event.
inline bool PublishesExpired(const Bucket& bucket) {
  return bucket.typed && !bucket.cache.has_value() && (bucket.key_events & KeyEventBit('x')) != 0 &&
         (bucket.key_events & (KeyEventBit('K') | KeyEventBit('E'))) != 0;
}

inline bool IsExpiredEvent(const ChannelMessage& message) {
  if (message.database < 0) return false;
  return message.channel.starts_with("__keyspace@") ? message.payload == "expired"
                                                    : message.channel.ends_with(":expired");
}

}  // namespace henge
