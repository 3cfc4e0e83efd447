// KeptMessages holds the messages of the batches that this node's replicas have applied, until a member says that they
// are delivered (T65).
//
// Owned by the MessageRelay; control loop only. Does no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "coordinator/channels/channel_call.h"
#include "coordinator/channels/message_numbers.h"

namespace henge {

// While the kept messages take this much memory, no further ones are kept.
inline constexpr size_t kKeptMessageBytesMax = size_t{64} << 20;
// A stream is an orphan after this many ticks in which no member has said that it works on all its messages. Ticks are
// used because, unlike time, they don't pass while this node is frozen.
inline constexpr int kSilentTicksOfOrphan = 4;

struct KeptRun {
  MessageRun run;
  MonotonicTime born;  // When the messages were published, by this node's clock.
};

class KeptMessages {
 public:
  bool empty() const { return streams_.empty(); }

  void Keep(KeptRun kept);
  // Drops the messages up to `mark`, and those of them that come later.
  void NoteDelivered(const StreamMark& mark, MonotonicTime now);
  // Notes which messages of a stream a member works on.
  void NoteSender(const DeliveryReport& report);
  // Returns the number up to which `stream` is known to be delivered.
  uint64_t Delivered(uint64_t stream) const { return delivered_.Last(stream); }

  // Returns the runs of the partition.
  std::vector<KeptRun> Of(PartitionId partition) const;
  // Returns the next messages that `question` asks for, about kSharedFrameBytesMax at most.
  KeptAnswer Answer(const KeptQuestion& question, MonotonicTime now) const;
  // Drops the messages that are too old. Returns the partitions in which a stream has become an orphan, each with the
  // position of its newest orphaned run. A stream that stays an orphan is returned again after as many ticks.
  std::map<PartitionId, MessageRun::Position> Tick(MonotonicTime now);

 private:
  struct Stream {
    std::map<uint64_t, KeptRun> runs;  // By the number of their first message. Never empty.
    int silent_ticks = 0;
    // The newest message when `silent_ticks` was last reset. A member that has not sent it by its next report has got
    // the stream from the replicas, and doesn't know of that message.
    uint64_t awaited = 0;
  };
  using Streams = std::map<std::pair<PartitionId, uint64_t>, Stream>;

  // Drops the stream's first runs while they are delivered or too old. Returns the stream that follows.
  Streams::iterator Trim(Streams::iterator stream, MonotonicTime now);

  Streams streams_;
  size_t bytes_ = 0;
  MessageNumbers delivered_;
};

}  // namespace henge
