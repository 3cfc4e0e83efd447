// Carries the shipments of one shard to one site, no faster than the link takes them (S35).
//
// Owned by its Feed, on the shard's loop. A call that exceeds the window goes in pieces, and only a lost piece goes
// again. So heartbeats never wait for long, and no timeout has to guess the link's rate. Calls leave in the order in
// which they come.
#pragma once

#include <deque>
#include <string>

#include "sites/site_calls.h"

namespace henge {

struct Feed;
struct ShardCore;

class LinkPipe {
 public:
  // Both outlive it.
  LinkPipe(ShardCore& core, Feed& feed);

  // Returns the bytes of the reply.
  Task<absl::StatusOr<std::string>> Exchange(std::string request);
  // The same, but a small request leaves at once.
  Task<absl::StatusOr<std::string>> ExchangeAhead(std::string request);

  // Of the bytes under way. It follows the link.
  size_t window_bytes() const { return window_bytes_; }
  // Of the large calls whose pieces have all left. They need the link no more.
  size_t passed_bytes() const { return passed_bytes_; }

 private:
  using Bytes = absl::StatusOr<std::string>;
  // Each call waits for the one before it, and lets the next one go on.
  struct Turn {
    explicit Turn(Completion<bool>* last) : before(std::exchange(*last, own)) {}
    Completion<bool> own;
    Completion<bool> before;
  };
  // One call in pieces. They all go to one node.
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
  // Sends the piece again until the node answers, or is given up.
  Task<AnswerTo<CallPiece>> AwaitPiece(Transfer* transfer, size_t offset, size_t size, Completion<Bytes> sent);
  Task<absl::Status> Upload(Transfer* transfer, Turn* turn);
  Task<Bytes> RunUploaded(Transfer* transfer, Turn* turn);

  ShardCore& core_;
  Feed& feed_;
  size_t window_bytes_;
  size_t bytes_in_flight_ = 0;
  size_t passed_bytes_ = 0;
  MonotonicTime filled_at_;                // half of the window was last used
  Duration round_trip_ = Duration::max();  // the shortest since the link has come up
  MonotonicTime up_since_;
  std::deque<Completion<bool>> awaiting_room_;
  Completion<bool> last_upload_;
  Completion<bool> last_call_;
};

}  // namespace henge
