#include "replica/reaping/reap_message.h"

#include "core/base/byte_codec.h"
#include "core/base/fields.h"
#include "core/base/limits.h"
#include "core/base/message_version.h"
#include "core/base/status_macros.h"
#include "core/model/ring/slot.h"

namespace henge {
namespace {

absl::Status CorruptReaping() {
  return absl::InvalidArgumentError("a message about reaping that is truncated or corrupt");
}

Era ReadEra(ByteReader* in) { return Era(static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX))); }

// Of the byte that tells whether the copy took part in the proof: joint eras follow.
constexpr uint8_t kJointErasBit = 2;

void WriteEras(const PartitionEras& eras, ByteWriter* out) {
  const bool has_joint = eras.generation != 0 || eras.joint_era != JointEra();
  out->Varint(eras.known.value());
  out->Byte((eras.proved ? 1 : 0) | (has_joint ? kJointErasBit : 0));
  out->Varint(eras.era.value());
  out->Varint(eras.floor.value());
  if (has_joint) WriteFields(out, eras.generation, eras.joint_era, eras.joint_floor);
}

PartitionEras ReadEras(ByteReader* in) {
  PartitionEras eras;
  eras.known = ReadEra(in);
  const uint64_t bits = in->VarintUpTo(1 | kJointErasBit);
  eras.proved = (bits & 1) != 0;
  eras.era = ReadEra(in);
  eras.floor = ReadEra(in);
  if (eras.floor > eras.era || eras.era > eras.known) in->Fail();
  if ((bits & kJointErasBit) == 0) return eras;
  ReadFields(in, eras.generation, eras.joint_era, eras.joint_floor);
  if (eras.joint_floor > eras.joint_era) in->Fail();
  return eras;
}

}  // namespace

std::string EncodeErasRequest() { return EncodeMessage(kReapVersion, ReapMessageKind::kEras); }

std::string EncodeReapRequest(const ReapRequest& request) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kReapVersion);
  out.Byte(static_cast<uint8_t>(ReapMessageKind::kStep));
  out.Varint(request.partition.value());
  out.Varint(request.state.value());
  out.Byte(static_cast<uint8_t>(request.call.phase));
  out.Varint(request.call.round.value());
  out.Varint(request.call.leader.value());
  WriteFields(&out, request.records);
  if (request.call.generation != 0) out.Varint(request.call.generation);
  return bytes;
}

absl::StatusOr<AnyReapRequest> DecodeReapRequest(std::string_view bytes) {
  ByteReader in(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(in, kReapVersion, "a message about reaping"));
  const auto kind = static_cast<ReapMessageKind>(in.Byte());
  if (kind == ReapMessageKind::kEras && in.AtEnd()) return ErasRequest{};
  ReapRequest request;
  request.partition = PartitionId(static_cast<uint16_t>(in.VarintUpTo(kPartitionCount - 1)));
  if (kind == ReapMessageKind::kOutlook && in.AtEnd()) return OutlookRequest{request.partition};
  if (kind != ReapMessageKind::kStep) return CorruptReaping();
  request.state = StateVersion(in.Varint());
  const uint8_t phase = in.Byte();
  request.call.phase = static_cast<ReapPhase>(phase);
  request.call.round = ReadEra(&in);
  request.call.leader = ReadEra(&in);
  ReadFields(&in, request.records);
  for (const ReapRecord& record : request.records) {
    // No record has the hash 0: it stands for an absent one.
    if (record.hash == 0 || record.key.empty() || PartitionOf(record.key) != request.partition) in.Fail();
  }
  if (in.remaining() > 0) {
    request.call.generation = static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX));
    if (request.call.generation == 0) in.Fail();
  }
  const ReapPhase last = request.call.generation == 0 ? ReapPhase::kForget : ReapPhase::kJointFloor;
  if (request.call.phase < ReapPhase::kProve || request.call.phase > last || !in.AtEnd()) return CorruptReaping();
  return request;
}

std::string EncodeReapReply(const ReapReply& reply) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kReapVersion);
  out.Byte(static_cast<uint8_t>(reply.answer));
  WriteEras(reply.eras, &out);
  out.Varint(reply.proved.size());
  for (uint32_t index : reply.proved) out.Varint(index);
  WriteReapWait(reply.wait, &out);
  return bytes;
}

absl::StatusOr<ReapReply> DecodeReapReply(std::string_view bytes) {
  ByteReader in(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(in, kReapVersion, "a message about reaping"));
  ReapReply reply;
  const uint8_t answer = in.Byte();
  if (answer < static_cast<uint8_t>(ReapAnswer::kDone) || answer > static_cast<uint8_t>(kReapAnswerLast)) in.Fail();
  reply.answer = static_cast<ReapAnswer>(answer);
  reply.eras = ReadEras(&in);
  const size_t count = in.Count(1);
  reply.proved.reserve(count);
  for (size_t i = 0; i < count && in.ok(); ++i) {
    const auto index = static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX));
    if (!reply.proved.empty() && index <= reply.proved.back()) in.Fail();
    reply.proved.push_back(index);
  }
  reply.wait = ReadReapWait(&in);
  if (!in.AtEnd()) return CorruptReaping();
  return reply;
}

std::string EncodeEras(std::span<const PartitionEras> eras) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kReapVersion);
  for (size_t i = 0; i < eras.size();) {
    size_t end = i + 1;
    while (end < eras.size() && eras[end] == eras[i]) ++end;
    out.Varint(end - i);
    WriteEras(eras[i], &out);
    i = end;
  }
  return bytes;
}

absl::StatusOr<std::vector<PartitionEras>> DecodeEras(std::string_view bytes, size_t count) {
  ByteReader in(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(in, kReapVersion, "a message about reaping"));
  std::vector<PartitionEras> eras;
  eras.reserve(count);
  while (in.ok() && eras.size() < count) {
    const uint64_t run = in.VarintUpTo(count - eras.size());
    const PartitionEras same = ReadEras(&in);
    if (run == 0) in.Fail();
    if (in.ok()) eras.insert(eras.end(), run, same);
  }
  if (!in.AtEnd()) return CorruptReaping();
  return eras;
}

}  // namespace henge
