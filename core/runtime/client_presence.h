// Tells whether the client of a request has left, so that a delayed write does not begin (T51). The write could
// otherwise overwrite newer values that the client has since written through another node.
//
// A front end shares it with its requests. Any thread may use it.
#pragma once

#include <atomic>
#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "core/base/time.h"
#include "core/model/messages/messages.h"

namespace henge {

// A command of a closed connection still begins unless it was delayed for this long. A close alone proves little: TCP
// can't distinguish a client that has left from a client that has only stopped sending and still reads, as netcat does.
inline constexpr Duration kClosedClientGrace = std::chrono::milliseconds(100);
// Replaces kClosedClientGrace if the client closed its side right after its last command, too soon for a timeout. Such
// a client probably still reads. The period is longer because a command may wait behind the client's own slow commands.
inline constexpr Duration kHalfClosedClientGrace = std::chrono::seconds(5);

class ClientPresence {
 public:
  // Tracks a client that cancels its requests explicitly, and so needs no grace period.
  ClientPresence() = default;
  // Tracks the client of a TCP connection. `has_closed` polls the socket for the client's close.
  explicit ClientPresence(std::function<bool()> has_closed)
      : has_closed_(std::move(has_closed)), grace_(kClosedClientGrace) {}

  // A connection calls this before it closes its socket.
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
