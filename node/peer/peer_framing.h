// The bytes on a socket between two members, inside TLS if their port has it (docs/internals/FORMAT.md). Pure.
//
//   each direction := greeting (frame | piece | receipt)* last?
//   greeting       := "henge/1" shard:byte                of the caller; 0 from the callee
//   frame          := length:fixed32 PeerFrame            an empty one says only that its sender lives
//   piece          := (2^30 + length):fixed32 rest:fixed32 bytes   of a large frame; rest + 2^31 if further ones wait
//   receipt        := (2^29 + 4):fixed32 bytes:fixed32    of the pieces that have come since the last one
//   last           := (2^31 + length):fixed32 code:byte text      why its sender ends the connection
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace henge {

// It begins the greeting, and a caller announces it in its TLS handshake (ALPN).
inline constexpr std::string_view kSocketProtocol = "henge/1";
inline constexpr size_t kSocketGreetingBytes = kSocketProtocol.size() + 1;
inline constexpr size_t kFrameHeaderBytes = 4;
// Of the first frame of either side, and of a last one. Whoever sends more before its hello is no member.
inline constexpr size_t kHelloBytesMax = 4096;
// ProtocolOf() never needs more than one record of TLS.
inline constexpr size_t kFirstBytesMax = (size_t{16} << 10) + 5;

enum class CallerProtocol : uint8_t { kUndecided, kSockets, kOther };
// Tells the protocol of a connection to the peer port by its first bytes. `encrypted` is of the port.
CallerProtocol ProtocolOf(std::string_view first_bytes, bool encrypted);

std::string SocketGreeting(int shard);
// Takes a greeting from the front of `received`, and returns its shard. None if the bytes are no greeting.
std::optional<int> TakeSocketGreeting(std::string* received);

std::array<char, kFrameHeaderBytes> FrameHeader(size_t body_bytes);
inline constexpr size_t kPieceBytesMax = size_t{64} << 10;
// `rest`: the bytes of its frame behind this piece. `others_wait`: further large frames follow.
std::string PieceHeader(size_t bytes, size_t rest, bool others_wait);
std::string PieceReceipt(size_t bytes);
// With its header.
std::string LastFrame(const absl::Status& why);

// Divides the bytes behind the greeting into frames. Its memory follows the bytes that came, not a length that they
// name.
class FrameReader {
 public:
  void Append(std::string_view bytes);
  // The next frame that is not empty, valid until the next call of any method; none if it has not come whole. An error
  // ends the connection. It is that of the other side's last frame, or INVALID_ARGUMENT for a frame that is too long.
  absl::StatusOr<std::optional<std::string_view>> Next();

  size_t held_bytes() const { return buffer_.size() - taken_ + pieces_.size(); }

  // The pieces and receipts that Next() has passed.
  struct PieceNews {
    size_t received = 0;
    bool more_follow = false;         // as the last piece has said
    std::optional<size_t> confirmed;  // by receipts
  };
  PieceNews TakePieceNews() { return std::exchange(news_, {}); }

 private:
  void DropTaken();
  // True if it was the last one of its frame.
  absl::StatusOr<bool> AddPiece(std::string_view body);

  std::string buffer_;
  size_t taken_ = 0;
  bool has_hello_ = false;
  std::string pieces_;  // of one large frame
  size_t rest_ = 0;     // that it lacks
  PieceNews news_;
};

}  // namespace henge
