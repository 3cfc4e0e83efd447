#include "sequencer/model/swaps/swap_message.h"

#include "core/base/fields.h"
#include "core/base/limits.h"

namespace henge {
namespace {

constexpr uint8_t kSwapFormat = 1;
constexpr uint8_t kSwapFormatOfTablets = 2;
constexpr char kSwapMessageName[] = "a message about a bucket's swap";

// Encodes a SwapCall in the second format, which has all fields. `Message` is a reference type during encoding.
template <class Message>
struct WholeSwapCall {
  Message call;

  static auto Fields(auto& whole) {
    auto& m = whole.call;
    return field::List(field::Between(m.step, SwapStep::kTrack, SwapStep::kShards), m.source, field::Fixed(m.number),
                       m.taken, m.shard, m.split, m.partition, m.backlog_max, m.epoch, m.era, m.copies);
  }
};

struct WholeSwapAnswer {
  SwapAnswer answer;

  static auto Fields(auto& m) { return std::tie(m.answer, m.answer.items); }
  bool IsWellFormed() const { return !answer.items.empty(); }
};

bool NeedsSecondFormat(const SwapCall& call) {
  return call.step > SwapStep::kProgress || call.shard.has_value() || call.split.has_value() ||
         call.backlog_max.has_value();
}

}  // namespace

std::string SwapCall::Encode() const {
  if (!NeedsSecondFormat(*this)) return EncodeMessage(kSwapFormat, *this);
  return EncodeMessage(kSwapFormatOfTablets, WholeSwapCall<const SwapCall&>{*this});
}

absl::StatusOr<SwapCall> SwapCall::Decode(std::string_view bytes) {
  if (ByteReader(bytes).Byte() != kSwapFormatOfTablets)
    return DecodeMessage<SwapCall>(bytes, kSwapFormat, kSwapMessageName);
  auto read = DecodeMessage<WholeSwapCall<SwapCall>>(bytes, kSwapFormatOfTablets, kSwapMessageName);
  if (!read.ok()) return read.status();
  if (!NeedsSecondFormat(read->call)) return CorruptMessage(kSwapMessageName);
  return std::move(read->call);
}

std::string SwapAnswer::Encode() const {
  return items.empty() ? EncodeMessage(kSwapFormat, *this) : EncodeMessage(kSwapFormatOfTablets, *this, items);
}

absl::StatusOr<SwapAnswer> SwapAnswer::Decode(std::string_view bytes) {
  if (ByteReader(bytes).Byte() != kSwapFormatOfTablets)
    return DecodeMessage<SwapAnswer>(bytes, kSwapFormat, kSwapMessageName);
  auto read = DecodeMessage<WholeSwapAnswer>(bytes, kSwapFormatOfTablets, kSwapMessageName);
  if (!read.ok()) return read.status();
  return std::move(read->answer);
}

}  // namespace henge
