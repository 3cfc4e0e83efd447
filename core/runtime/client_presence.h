// Says whether the client of a request has left, so that a write which was held up does not begin (T51). That client
// may have written newer values at another node since.
//
// Shared by a front end and its requests; any thread.
#pragma once

#include <atomic>
#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "core/base/time.h"
#include "core/model/messages/messages.h"

namespace henge {

// TCP doesn't tell a client that has left from one that has only ended its input and still reads, as netcat does. So a
// command of a closed connection begins unless it was held up for this long.
inline constexpr Duration kClosedClientGrace = std::chrono::milliseconds(100);
// The same if the end came right behind the last command, and so was no timeout. Its commands may take long themselves.
inline constexpr Duration kHalfClosedClientGrace = std::chrono::seconds(5);

class ClientPresence {
 public:
  // For a client whose cancellation leaves no doubt.
  ClientPresence() = default;
  // For a connection. `has_closed` looks at its socket.
  explicit ClientPresence(std::function<bool()> has_closed)
      : has_closed_(std::move(has_closed)), grace_(kClosedClientGrace) {}

  // A connection says so before its socket closes.
  void NoteEnded() { has_ended_ = true; }
  void NoteHalfClose() { grace_ = kHalfClosedClientGrace; }

  bool HasLeft(Duration held_for) const {
    return held_for >= grace_.load() && (has_ended_ || (has_closed_ != nullptr && has_closed_()));
  }

 private:
  const std::function<bool()> has_closed_;
  std::atomic<Duration> grace_ = Duration{0};
  std::atomic<bool> has_ended_ = false;
};

inline bool IsAbandoned(const ClientRequest& request, MonotonicTime now) {
  return request.client != nullptr && IsMutation(request.op) && request.client->HasLeft(now - request.ready_at);
}

inline absl::Status AbandonedError() {
  return absl::CancelledError(
      "it was held up, and its client has closed the connection: keep that open until the reply");
}

}  // namespace henge
