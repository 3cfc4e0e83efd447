#include "node/peer/peer_framing.h"

#include "absl/strings/str_cat.h"
#include "core/base/byte_codec.h"
#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "proto/codec/wire_util.h"

namespace henge {
namespace {

constexpr uint32_t kLastFrameBit = uint32_t{1} << 31;
constexpr uint32_t kPieceBit = uint32_t{1} << 30;
constexpr uint32_t kOthersWaitBit = uint32_t{1} << 31;
constexpr uint32_t kPieceRestBytes = 4;
constexpr uint32_t kReceiptHeader = uint32_t{1} << 29 | 4;

bool IsPieceHeader(uint32_t header) {
  return header > kPieceBit + kPieceRestBytes && header <= kPieceBit + kPieceRestBytes + kPieceBytesMax;
}

std::string TwoFixed32(size_t first, size_t second) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Fixed32(static_cast<uint32_t>(first));
  out.Fixed32(static_cast<uint32_t>(second));
  return bytes;
}

constexpr size_t kReaderBytesKept = size_t{256} << 10;

// RFC 8446: a record is its type, a version (2 bytes), a length (2 bytes, big-endian) and the content.
constexpr char kTlsHandshakeRecord = 0x16;
constexpr size_t kTlsRecordHeaderBytes = 5;

// Returns the ALPN extension that names our protocol (RFC 7301). The type, the length and the list's length have 2
// bytes each. One length-prefixed name follows.
std::string OurAlpnExtension() {
  const auto size = static_cast<char>(kSocketProtocol.size());
  const std::string head = {0, 16, 0, static_cast<char>(size + 3), 0, static_cast<char>(size + 1), size};
  return head + std::string(kSocketProtocol);
}

// A substring search is enough, because it only routes the connection. The TLS handshake validates the record later.
CallerProtocol ProtocolInTls(std::string_view bytes) {
  if (!bytes.empty() && bytes[0] != kTlsHandshakeRecord) return CallerProtocol::kOther;
  if (bytes.size() < kTlsRecordHeaderBytes) return CallerProtocol::kUndecided;
  const size_t size = kTlsRecordHeaderBytes + (static_cast<uint8_t>(bytes[3]) << 8 | static_cast<uint8_t>(bytes[4]));
  if (size > kFirstBytesMax) return CallerProtocol::kOther;
  if (bytes.size() < size) return CallerProtocol::kUndecided;
  if (bytes.substr(0, size).find(OurAlpnExtension()) == std::string_view::npos) return CallerProtocol::kOther;
  return CallerProtocol::kSockets;
}

absl::Status StatusOfLastFrame(std::string_view body) {
  if (body.empty() || body[0] == 0) return absl::UnavailableError("the peer has ended the connection");
  return StatusFromWire(static_cast<uint8_t>(body[0]), std::string(body.substr(1)));
}

}  // namespace

CallerProtocol ProtocolOf(std::string_view first_bytes, bool encrypted) {
  if (encrypted) return ProtocolInTls(first_bytes);
  if (first_bytes.starts_with(kSocketProtocol)) return CallerProtocol::kSockets;
  return kSocketProtocol.starts_with(first_bytes) ? CallerProtocol::kUndecided : CallerProtocol::kOther;
}

std::string SocketGreeting(int shard) {
  HENGE_CHECK(shard >= 0 && shard <= UINT8_MAX);
  return std::string(kSocketProtocol) + static_cast<char>(shard);
}

std::optional<int> TakeSocketGreeting(std::string* received) {
  if (received->size() < kSocketGreetingBytes || !received->starts_with(kSocketProtocol)) return std::nullopt;
  const int shard = static_cast<uint8_t>((*received)[kSocketProtocol.size()]);
  received->erase(0, kSocketGreetingBytes);
  return shard;
}

std::array<char, kFrameHeaderBytes> FrameHeader(size_t body_bytes) {
  HENGE_CHECK(body_bytes < kLastFrameBit);
  std::array<char, kFrameHeaderBytes> header{};
  PutFixed32(header.data(), static_cast<uint32_t>(body_bytes));
  return header;
}

std::string PieceHeader(size_t bytes, size_t rest, bool others_wait) {
  HENGE_CHECK(bytes > 0 && bytes <= kPieceBytesMax && rest < kOthersWaitBit);
  return TwoFixed32(kPieceBit + kPieceRestBytes + bytes, rest | (others_wait ? kOthersWaitBit : 0));
}

std::string PieceReceipt(size_t bytes) { return TwoFixed32(kReceiptHeader, bytes); }

std::string LastFrame(const absl::Status& why) {
  const std::string text = MessageToWire(why).substr(0, kHelloBytesMax - 1);
  std::string frame;
  ByteWriter out(&frame);
  out.Fixed32(kLastFrameBit | static_cast<uint32_t>(1 + text.size()));
  out.Byte(static_cast<uint8_t>(why.code()));
  out.Raw(text);
  return frame;
}

void FrameReader::Append(std::string_view bytes) {
  DropTaken();
  buffer_.append(bytes);
}

void FrameReader::DropTaken() {
  if (taken_ == 0) return;
  buffer_.erase(0, taken_);
  taken_ = 0;
  if (buffer_.empty() && buffer_.capacity() > kReaderBytesKept) buffer_.shrink_to_fit();
}

absl::StatusOr<bool> FrameReader::AddPiece(std::string_view body) {
  HENGE_CHECK(body.size() > kPieceRestBytes);
  const uint32_t word = ByteReader(body).Fixed32();
  const size_t rest = word & ~kOthersWaitBit;
  body.remove_prefix(kPieceRestBytes);
  if (rest_ == 0) rest_ = std::min(body.size() + rest, kSocketFrameBytesMax);
  if (body.size() + rest != rest_) {
    return absl::InvalidArgumentError(
        "the pieces of a frame don't fit together, or are too many: the connection is closed");
  }
  // Reserving the whole frame is cheap, because untouched pages take no memory.
  if (pieces_.empty() && body.size() == kPieceBytesMax) pieces_.reserve(rest_);
  pieces_.append(body);
  rest_ = rest;
  news_.received += body.size();
  news_.more_follow = word != 0;
  return rest == 0;
}

absl::StatusOr<std::optional<std::string_view>> FrameReader::Next() {
  if (rest_ == 0 && !pieces_.empty()) std::string().swap(pieces_);
  while (buffer_.size() - taken_ >= kFrameHeaderBytes) {
    ByteReader in(std::string_view(buffer_).substr(taken_));
    const uint32_t header = in.Fixed32();
    const bool is_last = (header & kLastFrameBit) != 0;
    const bool is_piece = has_hello_ && IsPieceHeader(header);
    const bool is_receipt = has_hello_ && header == kReceiptHeader;
    size_t size = header & ~kLastFrameBit;
    if (is_piece) size -= kPieceBit;
    if (is_receipt) size = sizeof(uint32_t);
    const size_t size_max = has_hello_ && !is_last ? kSocketFrameBytesMax : kHelloBytesMax;
    if (size > size_max) {
      return absl::InvalidArgumentError(
          absl::StrCat("a frame of ", size, " bytes, the limit is ", size_max, ": the connection is closed"));
    }
    if (in.remaining() < size) break;
    const std::string_view body = in.Raw(size);
    if (is_last) return StatusOfLastFrame(body);
    taken_ += kFrameHeaderBytes + size;
    if (is_receipt) news_.confirmed = news_.confirmed.value_or(0) + ByteReader(body).Fixed32();
    if (is_piece) {
      HENGE_ASSIGN_OR_RETURN(const bool is_whole, AddPiece(body));
      if (is_whole) return std::optional<std::string_view>(pieces_);
    }
    if (body.empty() || is_piece || is_receipt) continue;
    has_hello_ = true;
    return std::optional(body);
  }
  DropTaken();
  return std::optional<std::string_view>();
}

}  // namespace henge
