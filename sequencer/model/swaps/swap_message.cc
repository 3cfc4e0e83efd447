#include "sequencer/model/swaps/swap_message.h"

#include "core/base/byte_codec.h"
#include "core/base/limits.h"

namespace henge {
namespace {

constexpr uint8_t kSwapFormat = 1;

absl::Status NoSwapMessage() { return absl::InvalidArgumentError("cannot parse the message about a bucket's swap"); }

}  // namespace

std::string SwapCall::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kSwapFormat);
  out.Byte(static_cast<uint8_t>(step));
  out.Varint(source.value());
  out.Fixed64(number);
  out.Varint(taken);
  return bytes;
}

absl::StatusOr<SwapCall> SwapCall::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.Byte() != kSwapFormat) in.Fail();
  const SwapCall call{static_cast<SwapStep>(in.VarintUpTo(static_cast<uint64_t>(SwapStep::kProgress))),
                      BucketId(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX))), in.Fixed64(), in.Varint()};
  if (!in.AtEnd() || call.step < SwapStep::kTrack) return NoSwapMessage();
  return call;
}

std::string SwapAnswer::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kSwapFormat);
  out.Varint(changed.size());
  for (const RecordKey& key : changed) {
    out.Varint(key.partition.value());
    out.Varint(key.bucket.value());
    out.String(key.key);
  }
  out.Varint(left);
  out.Varint(progress.segments);
  out.Varint(progress.records);
  out.Varint(progress.behind);
  out.String(progress.waits_for);
  out.Varint(crossed.size());
  for (const CrossSlotUse& use : crossed) {
    out.String(use.command);
    out.Varint(use.calls);
    out.Varint(use.seconds_ago);
  }
  return bytes;
}

absl::StatusOr<SwapAnswer> SwapAnswer::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.Byte() != kSwapFormat) in.Fail();
  SwapAnswer answer;
  answer.changed.resize(in.Count(3));
  for (RecordKey& key : answer.changed) {
    key = {PartitionId(static_cast<uint16_t>(in.VarintUpTo(kPartitionCount - 1))),
           BucketId(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX))), std::string(in.String())};
  }
  answer.left = in.Varint();
  answer.progress = {static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX)), in.Varint(), in.Varint(),
                     std::string(in.String())};
  answer.crossed.resize(in.Count(3));
  for (CrossSlotUse& use : answer.crossed) use = {std::string(in.String()), in.Varint(), in.Varint()};
  if (!in.AtEnd()) return NoSwapMessage();
  return answer;
}

}  // namespace henge
