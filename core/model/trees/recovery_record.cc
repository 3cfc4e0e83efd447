#include "core/model/trees/recovery_record.h"

#include "absl/status/status.h"
#include "core/base/byte_codec.h"
#include "core/base/message_version.h"
#include "core/base/status_macros.h"

namespace henge {
namespace {

constexpr uint8_t kRebuildNoteVersion = 1;
constexpr uint8_t kLossMessageVersion = 1;
constexpr size_t kPartitionBitsBytes = kPartitionCount / 8;

using PartitionBits = std::bitset<kPartitionCount>;

void WritePartitionBits(const PartitionBits& bits, ByteWriter* out) {
  for (size_t first = 0; first < bits.size(); first += 8) {
    uint32_t byte = 0;
    for (size_t bit = 0; bit < 8; ++bit) byte |= bits[first + bit] ? 1u << bit : 0u;
    out->Byte(static_cast<uint8_t>(byte));
  }
}

PartitionBits ReadPartitionBits(ByteReader* in) {
  PartitionBits bits;
  const std::string_view bytes = in->Raw(kPartitionBitsBytes);
  for (size_t p = 0; in->ok() && p < bits.size(); ++p) bits[p] = (static_cast<uint8_t>(bytes[p / 8]) >> p % 8 & 1) != 0;
  return bits;
}

void WritePartitions(const std::set<PartitionId>& partitions, ByteWriter* out) {
  PartitionBits bits;
  for (PartitionId partition : partitions) bits.set(partition.value());
  WritePartitionBits(bits, out);
}

std::set<PartitionId> ReadPartitions(ByteReader* in) {
  const PartitionBits bits = ReadPartitionBits(in);
  std::set<PartitionId> partitions;
  for (size_t p = 0; p < bits.size(); ++p) {
    if (bits[p]) partitions.insert(partitions.end(), PartitionId(static_cast<uint16_t>(p)));
  }
  return partitions;
}

absl::Status CorruptLossMessage() {
  return absl::InvalidArgumentError("a message about lost partitions that is truncated or corrupt");
}

}  // namespace

// An entry of `unconfirmed` stays. The two notes are written one after the other, and one of them must always name it.
void RecoveryRecord::Lose(const std::vector<PartitionId>& partitions, RecoveryCause cause) {
  recovering.insert(partitions.begin(), partitions.end());
  if (cause == RecoveryCause::kMissingData) unsourced.insert(partitions.begin(), partitions.end());
}

void RecoveryRecord::Apply(const RecoveryNews& news) {
  for (const auto& [partition, heard] : news.unconfirmed) {
    recovering.erase(partition);
    unconfirmed[partition] = heard;
  }
  for (PartitionId partition : news.whole) {
    recovering.erase(partition);
    unconfirmed.erase(partition);
  }
  for (PartitionId partition : news.sourced) unsourced.erase(partition);
  lost.insert(news.lost.begin(), news.lost.end());
}

std::string RecoveryRecord::EncodeDetails() const {
  std::map<MemberId, PartitionBits> compared;
  for (const auto& [partition, heard] : unconfirmed) {
    for (MemberId member : heard) compared[member].set(partition.value());
  }
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kRebuildNoteVersion);
  WritePartitions(lost, &out);
  WritePartitions(unsourced, &out);
  out.Varint(compared.size());
  for (const auto& [member, partitions] : compared) {
    out.Fixed32(member.value());
    WritePartitionBits(partitions, &out);
  }
  return bytes;
}

absl::StatusOr<RecoveryRecord> RecoveryRecord::DecodeDetails(std::string_view bytes) {
  ByteReader in(bytes);
  if (const uint8_t version = in.Byte(); in.ok() && version != kRebuildNoteVersion) {
    return absl::FailedPreconditionError(
        "the data directory's note of rebuilt and lost partitions is in a form that this program doesn't know: use a "
        "newer henged");
  }
  RecoveryRecord record;
  record.lost = ReadPartitions(&in);
  record.unsourced = ReadPartitions(&in);
  for (size_t left = in.Count(kPartitionBitsBytes); left > 0; --left) {
    const MemberId member(in.Fixed32());
    for (PartitionId partition : ReadPartitions(&in)) record.unconfirmed[partition].insert(member);
  }
  if (in.AtEnd()) return record;
  return absl::DataLossError(
      "the data directory's note of rebuilt and lost partitions is broken: replace the directory by an empty one");
}

std::string EncodeLossCall(LossCall call) { return {static_cast<char>(kLossMessageVersion), static_cast<char>(call)}; }

absl::StatusOr<LossCall> DecodeLossCall(std::string_view bytes) {
  ByteReader in(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(in, kLossMessageVersion, "a message about lost partitions"));
  const auto call = static_cast<LossCall>(in.Byte());
  if (!in.AtEnd() || (call != LossCall::kTell && call != LossCall::kAcknowledge)) return CorruptLossMessage();
  return call;
}

PeerCopy LossReport::Of(PartitionId partition) const {
  if (!whole[partition.value()]) return PeerCopy::kPartial;
  return lost[partition.value()] ? PeerCopy::kAfterLoss : PeerCopy::kWhole;
}

std::string LossReport::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kLossMessageVersion);
  WritePartitionBits(whole, &out);
  WritePartitionBits(lost, &out);
  return bytes;
}

absl::StatusOr<LossReport> LossReport::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(in, kLossMessageVersion, "a message about lost partitions"));
  LossReport report;
  report.whole = ReadPartitionBits(&in);
  report.lost = ReadPartitionBits(&in);
  if (!in.AtEnd()) return CorruptLossMessage();
  return report;
}

}  // namespace henge
