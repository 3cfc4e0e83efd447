#include "core/model/messages/kept_reply.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/byte_codec.h"

namespace henge {
namespace {

// A short reply is stored as a length byte and up to 15 bytes. Two values of `Stored::first` mark the other cases.
constexpr uint64_t kReplyNotKept = 0;
constexpr uint64_t kReplyIsInteger = 16;
constexpr size_t kKeptReplyBytes = 16;

}  // namespace

KeptReply KeptReply::OfCommand(std::string_view reply) {
  int64_t integer = 0;
  if (reply.starts_with(':') && absl::SimpleAtoi({reply.data() + 1, reply.size() - 1}, &integer)) {
    return KeptReply(Stored{kReplyIsInteger, integer});
  }
  if (reply.size() >= kKeptReplyBytes) return KeptReply(Stored{kReplyNotKept, 0});
  std::string bytes(1, static_cast<char>(reply.size()));
  bytes.append(reply).resize(kKeptReplyBytes);
  ByteReader in(bytes);
  return KeptReply(Stored{in.Fixed64(), static_cast<int64_t>(in.Fixed64())});
}

std::optional<std::string> KeptReply::AsCommand() const {
  if (stored_.first == kReplyNotKept) return std::nullopt;
  if (stored_.first == kReplyIsInteger) return absl::StrCat(":", stored_.second, "\r\n");
  std::string bytes;
  ByteWriter out(&bytes);
  out.Fixed64(stored_.first);
  out.Fixed64(static_cast<uint64_t>(stored_.second));
  return bytes.substr(1, static_cast<uint8_t>(bytes[0]));
}

}  // namespace henge
