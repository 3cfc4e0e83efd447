// Tells whether the client of a request has left, so that a delayed write does not begin (T51). That client may since
// have written newer values through another node.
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

// A command of a closed connection still begins unless it was delayed for this long. TCP can't tell a client that has
// left from one that has only ended its input and still reads, as netcat does.
inline constexpr Duration kClosedClientGrace = std::chrono::milliseconds(100);
// The grace period if the input ended right after the last command, so that no client timeout caused the end. It is
// longer because the client's own commands may take long.
inline constexpr Duration kHalfClosedClientGrace = std::chrono::seconds(5);

class ClientPresence {
 public:
  // Makes the presence of a client that cancels explicitly, and so needs no grace period.
  ClientPresence() = default;
  // Makes the presence of a connection. `has_closed` polls its socket.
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
