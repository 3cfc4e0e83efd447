#include "membership/model/gossip/swim_message.h"

#include "core/base/byte_codec.h"
#include "core/base/limits.h"
#include "core/base/message_version.h"
#include "core/base/status_macros.h"

namespace henge {
namespace {

// Member, liveness and incarnation, at least.
constexpr size_t kUpdateBytesMin = 3;

void WriteUpdates(const std::vector<SwimUpdate>& updates, ByteWriter& writer) {
  writer.Varint(updates.size());
  for (const SwimUpdate& update : updates) {
    writer.Varint(update.member.value());
    writer.Byte(static_cast<uint8_t>(update.liveness));
    writer.Varint(update.incarnation);
    if (update.liveness == Liveness::kAlive) writer.String(update.address);
    if (update.liveness == Liveness::kSuspect) writer.Varint(update.accuser.value());
  }
}

std::vector<SwimUpdate> ReadUpdates(ByteReader& reader) {
  std::vector<SwimUpdate> updates;
  const size_t count = reader.Count(kUpdateBytesMin);
  // One about each member, and one more each about the sender and the receiver.
  if (count > kMembersMax + 2) reader.Fail();
  if (!reader.ok()) return updates;
  updates.reserve(count);
  for (size_t i = 0; i < count && reader.ok(); ++i) {
    SwimUpdate update;
    update.member = MemberId(static_cast<uint32_t>(reader.VarintUpTo(UINT32_MAX)));
    const uint8_t liveness = reader.Byte();
    if (liveness > static_cast<uint8_t>(Liveness::kDead)) reader.Fail();
    update.liveness = static_cast<Liveness>(liveness);
    update.incarnation = reader.Varint();
    if (update.liveness == Liveness::kAlive) update.address = std::string(reader.String());
    if (update.liveness == Liveness::kSuspect) {
      update.accuser = MemberId(static_cast<uint32_t>(reader.VarintUpTo(UINT32_MAX)));
    }
    if (update.address.size() > kAddressBytesMax) reader.Fail();
    if (reader.ok()) updates.push_back(std::move(update));
  }
  return updates;
}

}  // namespace

std::string SwimCall::Encode() const {
  std::string out;
  ByteWriter writer(&out);
  writer.Byte(kSwimMessageVersion);
  writer.Byte(static_cast<uint8_t>(kind));
  writer.Varint(target.value());
  WriteUpdates(updates, writer);
  return out;
}

absl::StatusOr<SwimCall> SwimCall::Decode(std::string_view bytes) {
  ByteReader reader(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(reader, kSwimMessageVersion, "a gossip message"));
  SwimCall call;
  const uint8_t kind = reader.Byte();
  if (kind < static_cast<uint8_t>(SwimKind::kPing) || kind > static_cast<uint8_t>(SwimKind::kPushPull)) reader.Fail();
  call.kind = static_cast<SwimKind>(kind);
  call.target = MemberId(static_cast<uint32_t>(reader.VarintUpTo(UINT32_MAX)));
  call.updates = ReadUpdates(reader);
  if (!reader.AtEnd()) return absl::InvalidArgumentError("a gossip call that is truncated or corrupt");
  return call;
}

std::string SwimAnswer::Encode() const {
  std::string out;
  ByteWriter writer(&out);
  writer.Byte(kSwimMessageVersion);
  writer.Byte(reached ? 1 : 0);
  WriteUpdates(updates, writer);
  return out;
}

absl::StatusOr<SwimAnswer> SwimAnswer::Decode(std::string_view bytes) {
  ByteReader reader(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(reader, kSwimMessageVersion, "a gossip message"));
  SwimAnswer answer;
  const uint8_t reached = reader.Byte();
  if (reached > 1) reader.Fail();
  answer.reached = reached == 1;
  answer.updates = ReadUpdates(reader);
  if (!reader.AtEnd()) return absl::InvalidArgumentError("a gossip answer that is truncated or corrupt");
  return answer;
}

}  // namespace henge
