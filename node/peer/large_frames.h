// LargeFrames queues the large frames of one socket and sends them in pieces, so that small frames can pass between the
// pieces (T50). The other side acknowledges pieces with receipts, and the sender limits the unacknowledged bytes (the
// window). So little data queues up in the network's buffers, and the sender can see a slow link make progress.
//
// It does no I/O. A FrameSocket owns it and calls it on the socket's loop.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "core/base/time.h"
#include "node/peer/peer_framing.h"

namespace henge {

// Limits the unacknowledged bytes of large frames, and so the delay of a small frame behind them: 42 ms at 100 Mbit/s.
// One round trip's worth of bytes is allowed in addition, because those bytes are on the wire and not in a queue.
inline constexpr size_t kPieceWindowBytes = size_t{512} << 10;

class LargeFrames {
 public:
  // Queues `frame`, which must not be empty.
  void Add(std::string frame, MonotonicTime now);
  bool empty() const { return frames_.empty(); }
  bool is_window_open() const { return unconfirmed_ < kPieceWindowBytes + bytes_of_round_trip_; }
  // Passes the next piece of the first frame to `write`. The queue must not be empty.
  void WriteNextPiece(absl::FunctionRef<void(std::string_view header, std::string_view body)> write);

  // Records the pieces and the acknowledgements (receipts) that have arrived. Returns the number of bytes that this
  // side must now acknowledge, or 0 if no receipt is due.
  size_t Hear(const FrameReader::PieceNews& news, MonotonicTime now);
  // Returns the time until which the peer counts as busy with a slow transfer, so that its late answers are no sign of
  // a failure. See Transport::BusyUntil().
  MonotonicTime busy_until() const { return busy_until_; }

  size_t unsent_bytes() const { return bytes_ - sent_of_first_; }
  // Returns the bytes of the frames queued behind the first one.
  size_t waiting_bytes() const { return empty() ? 0 : bytes_ - frames_.front().size(); }

 private:
  void NoteProgress(std::optional<MonotonicTime>* since, bool goes_on, MonotonicTime now);
  void NoteReceipt(size_t bytes, MonotonicTime now);

  // When the first piece was sent on an idle link. The acknowledgement of that piece gives a round-trip time.
  std::optional<MonotonicTime> timed_since_;
  std::optional<Duration> round_trip_;  // The shortest round trip measured so far.
  // The arrival time and byte count of each acknowledgement within one round trip before the latest one.
  std::deque<std::pair<MonotonicTime, size_t>> receipts_;
  size_t bytes_of_round_trip_ = 0;  // The sum of the bytes in receipts_.
  std::deque<std::string> frames_;
  size_t bytes_ = 0;
  size_t sent_of_first_ = 0;
  size_t unconfirmed_ = 0;
  size_t received_ = 0;  // The bytes of pieces received since this side last sent a receipt.
  std::optional<MonotonicTime> sending_since_;
  std::optional<MonotonicTime> receiving_since_;
  MonotonicTime busy_until_ = MonotonicTime::min();
};

}  // namespace henge
