#include "sequencer/model/swaps/swap_message.h"

#include "core/base/fields.h"
#include "core/base/limits.h"

namespace henge {
namespace {

constexpr uint8_t kSwapFormat = 1;
constexpr uint8_t kSwapFormatWithShard = 2;
constexpr char kSwapMessageName[] = "a message about a bucket's swap";

struct CallOfShard {
  SwapCall call;
  uint16_t shard = 0;
  static auto Fields(auto& m) { return std::tie(m.call, m.shard); }
};

}  // namespace

std::string SwapCall::Encode() const {
  if (!shard.has_value()) return EncodeMessage(kSwapFormat, *this);
  return EncodeMessage(kSwapFormatWithShard, CallOfShard{*this, *shard});
}

absl::StatusOr<SwapCall> SwapCall::Decode(std::string_view bytes) {
  if (ByteReader(bytes).Byte() != kSwapFormatWithShard)
    return DecodeMessage<SwapCall>(bytes, kSwapFormat, kSwapMessageName);
  absl::StatusOr<CallOfShard> read = DecodeMessage<CallOfShard>(bytes, kSwapFormatWithShard, kSwapMessageName);
  if (!read.ok()) return read.status();
  read->call.shard = read->shard;
  return read->call;
}

std::string SwapAnswer::Encode() const { return EncodeMessage(kSwapFormat, *this); }

absl::StatusOr<SwapAnswer> SwapAnswer::Decode(std::string_view bytes) {
  return DecodeMessage<SwapAnswer>(bytes, kSwapFormat, kSwapMessageName);
}

}  // namespace henge
