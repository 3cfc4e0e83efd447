// Finds the connections of a server that send very many bytes without the end of a message.
//
// gRPC 1.51 reads a message to its end before it compares the length with its limit. Meanwhile the message takes the
// memory of all connections, and gRPC ends calls of other clients to make room.
//
// The system counts the bytes of each connection, and those counts are cheap. The watch reads the server's counts of
// messages only if a connection has got many bytes. Both take at most a hundredth of the thread's time. After a
// finding they may take a tenth, since the client may dial again, and each moment until the next look lets megabytes
// in.
//
// Owned by the thread that accepts.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "core/base/time.h"
#include "core/runtime/clock.h"
#include "node/grpc_compat/call_counts.h"

namespace henge {

struct OversizeLimits {
  int64_t spare_bytes = 0;    // that any connection may send between two ends of messages
  int64_t message_bytes = 0;  // and so many more for each open call, whose messages may be mixed
};

class OversizeWatch {
 public:
  // As BytesReceived(), of the connections with more than `least` bytes.
  using ByteCounts = std::function<std::map<TcpEnds, int64_t>(int64_t least)>;

  // `counts` and `clock` outlive the watch.
  OversizeWatch(CallCounts& counts, ByteCounts bytes, const Clock& clock, const OversizeLimits& limits)
      : counts_(counts), bytes_(std::move(bytes)), clock_(clock), limits_(limits) {}

  // The connections that are beyond the limit. It does nothing if it has looked a moment ago.
  std::set<TcpEnds> Look();

 private:
  // The last time that a connection was seen with a new message.
  struct Mark {
    int64_t messages = 0;
    int64_t bytes = 0;
  };

  std::set<TcpEnds> Compare(const std::map<TcpEnds, int64_t>& received);
  Mark MarkOf(const TcpEnds& ends) const;

  CallCounts& counts_;
  const ByteCounts bytes_;
  const Clock& clock_;
  const OversizeLimits limits_;
  MonotonicTime next_look_{};
  MonotonicTime alert_until_{};  // looks are frequent until then
  std::map<TcpEnds, Mark> marks_;
};

}  // namespace henge
