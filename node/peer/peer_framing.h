// The bytes on a socket between two members, inside TLS if their port has it (docs/FORMAT.md). Pure.
//
//   each direction := greeting frame* last?
//   greeting       := "henge/1" shard:byte                of the caller; 0 from the callee
//   frame          := length:fixed32 PeerFrame            an empty one says only that its sender lives
//   last           := (2^31 + length):fixed32 code:byte text      why its sender ends the connection
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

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

  size_t held_bytes() const { return buffer_.size() - taken_; }

 private:
  void DropTaken();

  std::string buffer_;
  size_t taken_ = 0;
  bool has_hello_ = false;
};

}  // namespace henge
