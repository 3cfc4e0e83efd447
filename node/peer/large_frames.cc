#include "node/peer/large_frames.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/runtime/transport.h"

namespace henge {

void LargeFrames::Add(std::string frame, MonotonicTime now) {
  if (empty() && unconfirmed_ < kPieceBytesMax) timed_since_ = sending_since_ = now;
  bytes_ += frames_.emplace_back(std::move(frame)).size();
}

void LargeFrames::WriteNextPiece(absl::FunctionRef<void(std::string_view, std::string_view)> write) {
  HENGE_CHECK(!frames_.empty());
  const std::string_view frame = frames_.front();
  const std::string_view piece = frame.substr(sent_of_first_, kPieceBytesMax);
  sent_of_first_ += piece.size();
  unconfirmed_ += piece.size();
  write(PieceHeader(piece.size(), frame.size() - sent_of_first_, /*others_wait=*/frames_.size() > 1), piece);
  if (sent_of_first_ < frame.size()) return;
  bytes_ -= std::exchange(sent_of_first_, 0);
  frames_.pop_front();
}

size_t LargeFrames::Hear(const FrameReader::PieceNews& news, MonotonicTime now) {
  if (const size_t confirmed = std::min(news.confirmed.value_or(0), unconfirmed_); confirmed > 0) {
    NoteReceipt(confirmed, now);
    NoteProgress(&sending_since_, !empty() || unconfirmed_ >= kPieceBytesMax, now);
  }
  if (news.received > 0) NoteProgress(&receiving_since_, news.more_follow, now);
  received_ += news.received;
  return received_ < kPieceBytesMax ? 0 : std::exchange(received_, 0);
}

void LargeFrames::NoteReceipt(size_t bytes, MonotonicTime now) {
  // A longer round trip is more likely a stall of the peer than the latency of the link.
  constexpr Duration kRoundTripMax = std::chrono::milliseconds(100);
  HENGE_CHECK(bytes <= unconfirmed_);
  if (timed_since_.has_value()) round_trip_ = std::min(round_trip_.value_or(kRoundTripMax), now - *timed_since_);
  timed_since_.reset();
  unconfirmed_ -= bytes;
  bytes_of_round_trip_ += bytes;
  receipts_.emplace_back(now, bytes);
  while (now - receipts_.front().first > round_trip_.value_or(Duration{0})) {
    bytes_of_round_trip_ -= receipts_.front().second;
    receipts_.pop_front();
  }
}

// Only a transfer that has lasted kTransferNoticedAfter makes the peer count as busy, which extends the timeouts of
// calls to it. A quick transfer can't be the reason for late answers.
void LargeFrames::NoteProgress(std::optional<MonotonicTime>* since, bool goes_on, MonotonicTime now) {
  const MonotonicTime begun = since->value_or(now);
  if (now - begun >= kTransferNoticedAfter) busy_until_ = now + kBusyAfterProgress;
  *since = goes_on ? std::optional(begun) : std::nullopt;
}

}  // namespace henge
