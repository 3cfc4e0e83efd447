// The large frames of one socket, which travel in pieces so that small frames can pass between them (T50).
//
// Pure; owned by a FrameSocket. The other side confirms the pieces. So no buffer on the way holds more than a window of
// them, and the sender sees a slow link make progress.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "core/base/time.h"
#include "node/peer/peer_framing.h"

namespace henge {

// A small frame waits for at most so many bytes of large ones: 42 ms at 100 Mbit/s. The bytes that fill a long link
// come on top, since they wait in no queue.
inline constexpr size_t kPieceWindowBytes = size_t{512} << 10;

class LargeFrames {
 public:
  // `frame` is not empty.
  void Add(std::string frame, MonotonicTime now);
  bool empty() const { return frames_.empty(); }
  bool is_window_open() const { return unconfirmed_ < kPieceWindowBytes + bytes_of_round_trip_; }
  // There is a frame.
  void WriteNextPiece(absl::FunctionRef<void(std::string_view header, std::string_view body)> write);

  // Returns the bytes that a receipt has to confirm now, or 0.
  size_t Hear(const FrameReader::PieceNews& news, MonotonicTime now);
  // As Transport::BusyUntil.
  MonotonicTime busy_until() const { return busy_until_; }

  size_t unsent_bytes() const { return bytes_ - sent_of_first_; }
  // Those behind the first frame.
  size_t waiting_bytes() const { return empty() ? 0 : bytes_ - frames_.front().size(); }

 private:
  void NoteProgress(std::optional<MonotonicTime>* since, bool goes_on, MonotonicTime now);
  void NoteReceipt(size_t bytes, MonotonicTime now);

  std::optional<MonotonicTime> timed_since_;               // the first piece on an idle link
  std::optional<Duration> round_trip_;                     // the shortest of such a piece
  std::deque<std::pair<MonotonicTime, size_t>> receipts_;  // within that time before the last one
  size_t bytes_of_round_trip_ = 0;                         // their sum
  std::deque<std::string> frames_;
  size_t bytes_ = 0;
  size_t sent_of_first_ = 0;
  size_t unconfirmed_ = 0;
  size_t received_ = 0;  // since the last receipt
  std::optional<MonotonicTime> sending_since_;
  std::optional<MonotonicTime> receiving_since_;
  MonotonicTime busy_until_ = MonotonicTime::min();
};

}  // namespace henge
