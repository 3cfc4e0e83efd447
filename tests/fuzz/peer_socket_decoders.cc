// Fuzz targets for the bytes on a socket between members: the detection of the protocol, the greeting and the frames.
#include <string>
#include <vector>

#include "core/base/check.h"
#include "node/peer/peer_framing.h"
#include "tests/fuzz/decoders.h"

namespace henge::fuzz {
namespace {

// Feeds `bytes` to a FrameReader in pieces of `piece_bytes`. Returns the frames, followed by the error if there is one.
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

// Checks that the frames are the same however TCP divides the bytes.
bool ReadsSocket(std::string_view bytes) {
  std::string received(bytes);
  if (!TakeSocketGreeting(&received).has_value()) return false;
  HENGE_CHECK(ProtocolOf(bytes, /*encrypted=*/false) == CallerProtocol::kSockets);
  const std::vector<std::string> frames = FramesOf(received, received.size() + 1);
  HENGE_CHECK(frames == FramesOf(received, 1));
  HENGE_CHECK(frames == FramesOf(received, 7));
  return !frames.empty();
}

// Checks that further bytes never change the protocol once it has been detected.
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
