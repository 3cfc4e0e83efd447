// The bytes on a socket between members, from the first look at them to their frames.
#include <string>
#include <vector>

#include "core/base/check.h"
#include "node/peer/peer_framing.h"
#include "tests/fuzz/decoders.h"

namespace henge::fuzz {
namespace {

// Its frames and then its error, if it has one.
std::vector<std::string> FramesOf(std::string_view bytes, size_t piece_bytes) {
  std::vector<std::string> frames;
  FrameReader reader;
  for (size_t at = 0; at < bytes.size(); at += piece_bytes) {
    reader.Append(bytes.substr(at, piece_bytes));
    while (true) {
      const absl::StatusOr<std::optional<std::string_view>> frame = reader.Next();
      if (frame.ok() && !frame->has_value()) break;
      frames.push_back(frame.ok() ? std::string(**frame) : frame.status().ToString());
      if (!frame.ok()) return frames;
    }
    HENGE_CHECK(reader.held_bytes() <= at + piece_bytes);
  }
  return frames;
}

// How TCP divides the bytes must make no difference.
bool ReadsSocket(std::string_view bytes) {
  std::string received(bytes);
  if (!TakeSocketGreeting(&received).has_value()) return false;
  HENGE_CHECK(ProtocolOf(bytes, /*encrypted=*/false) == CallerProtocol::kSockets);
  const std::vector<std::string> frames = FramesOf(received, received.size() + 1);
  HENGE_CHECK(frames == FramesOf(received, 1));
  HENGE_CHECK(frames == FramesOf(received, 7));
  return !frames.empty();
}

// Further bytes must not change a decision.
bool AnnouncesSockets(std::string_view bytes) {
  const CallerProtocol whole = ProtocolOf(bytes, /*encrypted=*/true);
  const CallerProtocol half = ProtocolOf(bytes.substr(0, bytes.size() / 2), /*encrypted=*/true);
  HENGE_CHECK(half == CallerProtocol::kUndecided || half == whole);
  HENGE_CHECK(whole != CallerProtocol::kUndecided || bytes.size() < kFirstBytesMax);
  return whole == CallerProtocol::kSockets;
}

std::string Framed(const std::string& body) {
  return std::string(FrameHeader(body.size()).data(), kFrameHeaderBytes) + body;
}

}  // namespace

void AddPeerSocketDecoders(std::vector<Decoder>* all) {
  const std::string frames = Framed("hello") + Framed("") + Framed("calls") + LastFrame(absl::UnavailableError("bye"));
  all->push_back({"peer-sockets", "peer-socket", {SocketGreeting(3) + frames}, ReadsSocket});
  const std::string record = {0x16, 3, 1, 0, 14, 0, 16, 0, 10, 0, 8, 7};
  all->push_back({"peer-sockets", "peer-socket-tls", {record + std::string(kSocketProtocol)}, AnnouncesSockets});
}

}  // namespace henge::fuzz
