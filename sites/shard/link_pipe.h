// LinkPipe carries the shipments of one shard to one site, no faster than the link can take them (S35).
//
// Owned by its Feed; runs on the shard's loop. A window limits the bytes in flight. A call that exceeds the window is
// sent in pieces, and only a lost piece is resent. Heartbeats therefore never queue for long, and no timeout has to
// guess the link's rate. Calls leave in the order in which they are made.
#pragma once

#include <deque>
#include <string>

#include "sites/site_calls.h"

namespace henge {

struct Feed;
struct ShardCore;

class LinkPipe {
 public:
  // `core` and `feed` must outlive the pipe.
  LinkPipe(ShardCore& core, Feed& feed);

  // Sends `request` after all earlier requests, and returns the bytes of the reply.
  Task<absl::StatusOr<std::string>> Exchange(std::string request);
  // Like Exchange(), but a small request overtakes the waiting calls.
  Task<absl::StatusOr<std::string>> ExchangeAhead(std::string request);

  // Returns the current limit on the bytes in flight. It adapts to the link's delay.
  size_t window_bytes() const { return window_bytes_; }
  // Returns the size of the unanswered large calls whose pieces have all left. These calls no longer load the link.
  size_t passed_bytes() const { return passed_bytes_; }

 private:
  using Bytes = absl::StatusOr<std::string>;
  // A place in a queue of calls. A call awaits `before`, and sets `own` to let the next call proceed.
  struct Turn {
    explicit Turn(Completion<bool>* last) : before(std::exchange(*last, own)) {}
    Completion<bool> own;
    Completion<bool> before;
  };
  // One call that is sent in pieces. All pieces go to the same node.
  struct Transfer {
    std::string request;
    uint64_t id = 0;
    LinkTarget target;
    std::optional<MonotonicTime> failing_since = {};
  };

  Task<void> AwaitCapacity(size_t bytes);
  Completion<Bytes> Send(const LinkTarget& target, std::string request, Duration time);
  void AdjustWindow(size_t bytes, Duration took);
  Completion<Bytes> SendPiece(const Transfer& transfer, size_t offset, size_t size);
  // Awaits the answer to a piece. Resends the piece until the node answers or is given up.
  Task<AnswerTo<CallPiece>> AwaitPiece(Transfer* transfer, size_t offset, size_t size, Completion<Bytes> sent);
  Task<absl::Status> Upload(Transfer* transfer, Turn* turn);
  Task<Bytes> RunUploaded(Transfer* transfer, Turn* turn);

  ShardCore& core_;
  Feed& feed_;
  size_t window_bytes_;
  size_t bytes_in_flight_ = 0;
  size_t passed_bytes_ = 0;
  MonotonicTime filled_at_;                // When at least half of the window was last in use.
  Duration round_trip_ = Duration::max();  // The shortest round trip since the link came up.
  MonotonicTime up_since_;
  std::deque<Completion<bool>> awaiting_capacity_;
  Completion<bool> last_upload_;
  Completion<bool> last_call_;
};

}  // namespace henge
