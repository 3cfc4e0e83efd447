// Published messages on their way from a sequencer to the subscribers, as plain values
// (docs/internals/design/0086-messages.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "core/base/fields.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/model/messages/command_message.h"

namespace henge {

// All queues and subscribers of a node share one copy of a message.
using ChannelMessagePtr = std::shared_ptr<const ChannelMessage>;

template <>
struct FieldCodec<ChannelMessagePtr> {
  static void Write(const ChannelMessagePtr& message, ByteWriter* out);
  static void Read(ByteReader* in, ChannelMessagePtr& shared);
};

// Returns the memory that `message` takes in a queue.
inline size_t QueuedBytes(const ChannelMessage& message) {
  return sizeof(message) + message.channel.size() + message.payload.size();
}

// Consecutive messages of one batch. A sequencer numbers its messages from 1 within a *stream*, so that a subscriber's
// node recognises a message that reaches it twice.
struct MessageRun {
  // The position of a batch among those of its partition: its term, and its number within the term.
  // The runs of plain PUBLISH commands are in no batch. They have no term, and the number of their first message.
  using Position = std::pair<Term, uint64_t>;

  // The random id of the stream. If it is 0, no replica keeps the messages, and only `messages` is set.
  uint64_t stream = 0;
  uint64_t first = 0;  // The number of the first message.
  PartitionId partition = {};
  Position position = {};
  int64_t wall_ms = 0;  // When the sequencer made the first message, by its own clock.
  std::vector<ChannelMessagePtr> messages = {};

  static MessageRun Unnumbered(std::vector<ChannelMessage> messages);

  uint64_t last() const { return first + messages.size() - 1; }
  size_t Bytes() const;
  // Returns `count` of the messages, beginning with the number `from`.
  MessageRun Slice(uint64_t from, size_t count) const;
  // Only a run that has a stream and at least one message is encoded.
  void Write(ByteWriter* out) const;
  void ReadInPlace(ByteReader* in);
};

// Connects a shard's sequencer and replica to the node's pub/sub. The shard calls these on its own loop.
struct MessageOutlet {
  // Sends the messages of a committed batch to the subscribers of all members.
  std::function<void(MessageRun)> publish = [](const MessageRun&) {};
  // Keeps the messages of a batch that this replica has applied, in case their sequencer fails to deliver them.
  // `held_for` is the time since the batch has reached this replica.
  std::function<void(MessageRun, Duration held_for)> keep = [](const MessageRun&, Duration) {};
  // Returns false if one of the messages has a subscriber at a member whose queue is full. Its publisher must then
  // wait.
  std::function<bool(std::span<const ChannelMessage>)> has_room = [](std::span<const ChannelMessage>) { return true; };
};

}  // namespace henge
