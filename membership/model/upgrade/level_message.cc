#include "membership/model/upgrade/level_message.h"

#include "absl/status/status.h"
#include "core/base/byte_codec.h"
#include "core/base/fields.h"
#include "core/base/message_version.h"
#include "core/base/status_macros.h"

namespace henge {
namespace {

ReleaseLevel ReadLevel(ByteReader* in) { return ReleaseLevel(static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX))); }

// The seconds plus 1; 0 for none.
void WriteSeconds(std::optional<uint32_t> seconds, ByteWriter* out) {
  out->Varint(seconds.has_value() ? uint64_t{*seconds} + 1 : 0);
}

std::optional<uint32_t> ReadSeconds(ByteReader* in) {
  const uint64_t seconds = in->VarintUpTo(UINT32_MAX);
  return seconds > 0 ? std::optional(static_cast<uint32_t>(seconds - 1)) : std::nullopt;
}

void WriteHoldOrder(const HoldOrder& order, ByteWriter* out) {
  if (order.number != 0) WriteFields(out, order);
}

HoldOrder ReadHoldOrder(ByteReader* in) {
  HoldOrder order;
  if (in->ok() && !in->AtEnd()) ReadFields(in, order);
  return order;
}

}  // namespace

std::string LevelCall::Encode() const {
  std::string bytes = EncodeMessage(kLevelMessageVersion, *this);
  ByteWriter out(&bytes);
  WriteHoldOrder(order, &out);
  return bytes;
}

absl::StatusOr<LevelCall> LevelCall::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(in, kLevelMessageVersion, "a message about releases"));
  LevelCall call;
  ReadFields(&in, call);
  call.order = ReadHoldOrder(&in);
  if (!in.ok()) return absl::InvalidArgumentError("a question about releases that is truncated or unknown");
  return call;
}

std::string MemberLevels::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kLevelMessageVersion);
  out.Varint(version.value());
  out.Varint(known.oldest.value());
  out.Varint(known.newest.value());
  out.Varint(mark.value());
  out.Byte(holds ? 1 : 0);
  WriteSeconds(left_s, &out);
  WriteSeconds(waited_s, &out);
  WriteHoldOrder(order, &out);
  return bytes;
}

absl::StatusOr<MemberLevels> MemberLevels::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(in, kLevelMessageVersion, "a message about releases"));
  MemberLevels levels;
  levels.version = StateVersion(in.Varint());
  levels.known.oldest = ReadLevel(&in);
  levels.known.newest = ReadLevel(&in);
  levels.mark = ReadLevel(&in);
  const uint8_t holds = in.Byte();
  levels.holds = holds == 1;
  levels.left_s = ReadSeconds(&in);
  levels.waited_s = ReadSeconds(&in);
  levels.order = ReadHoldOrder(&in);
  if (!in.ok() || holds > 1 || levels.known.oldest > levels.known.newest) {
    return absl::InvalidArgumentError("an answer about releases that is truncated or corrupt");
  }
  return levels;
}

}  // namespace henge
