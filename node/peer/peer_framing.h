// Encodes and parses the bytes on a socket between two members, inside TLS if their port has it
// (docs/internals/FORMAT.md). This code does no I/O.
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

// The protocol's name. It begins the greeting, and a caller announces it in its TLS handshake (ALPN).
inline constexpr std::string_view kSocketProtocol = "henge/1";
inline constexpr size_t kSocketGreetingBytes = kSocketProtocol.size() + 1;
inline constexpr size_t kFrameHeaderBytes = 4;
// The maximum size of each side's first frame (its hello) and of a last frame. No member sends a longer one.
inline constexpr size_t kHelloBytesMax = 4096;
// The most input that ProtocolOf() needs for its decision: one TLS record.
inline constexpr size_t kFirstBytesMax = (size_t{16} << 10) + 5;

enum class CallerProtocol : uint8_t { kUndecided, kSockets, kOther };
// Identifies the protocol of a connection to the peer port by its first bytes. `encrypted` says if the port uses TLS.
CallerProtocol ProtocolOf(std::string_view first_bytes, bool encrypted);

std::string SocketGreeting(int shard);
// Removes a greeting from the front of `received` and returns its shard. Returns nullopt if there is no greeting.
std::optional<int> TakeSocketGreeting(std::string* received);

std::array<char, kFrameHeaderBytes> FrameHeader(size_t body_bytes);
inline constexpr size_t kPieceBytesMax = size_t{64} << 10;
// Returns the header of a piece. `rest` counts the frame's bytes after this piece. `others_wait` says that more large
// frames are queued.
std::string PieceHeader(size_t bytes, size_t rest, bool others_wait);
std::string PieceReceipt(size_t bytes);
// Returns the frame, header included, that tells the other side why this side ends the connection.
std::string LastFrame(const absl::Status& why);

// Splits the input after the greeting into frames. Its memory grows with the bytes received, and not with the length
// that a header claims.
class FrameReader {
 public:
  void Append(std::string_view bytes);
  // Returns the next non-empty frame, or nullopt if none is complete. The frame is valid until the next call of any
  // method. An error must end the connection. It is the status in the other side's last frame, or INVALID_ARGUMENT for
  // a frame that is too long or whose pieces don't match.
  absl::StatusOr<std::optional<std::string_view>> Next();

  size_t held_bytes() const { return buffer_.size() - taken_ + pieces_.size(); }

  // Sums up the pieces of large frames, and the acknowledgements (receipts) of such pieces, that Next() has consumed
  // since the last TakePieceNews().
  struct PieceNews {
    size_t received = 0;              // The bytes received in pieces.
    bool more_follow = false;         // True if the last piece announced more pieces.
    std::optional<size_t> confirmed;  // The bytes that receipts confirmed, or nullopt if none came.
  };
  PieceNews TakePieceNews() { return std::exchange(news_, {}); }

 private:
  void DropTaken();
  // Appends a piece to pieces_. Returns true if the piece completes its frame.
  absl::StatusOr<bool> AddPiece(std::string_view body);

  std::string buffer_;
  size_t taken_ = 0;
  bool has_hello_ = false;
  std::string pieces_;  // The pieces of the current large frame, joined.
  size_t rest_ = 0;     // The bytes that this large frame still lacks.
  PieceNews news_;
};

}  // namespace henge
