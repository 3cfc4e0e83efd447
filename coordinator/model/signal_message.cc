#include "coordinator/model/signal_message.h"

#include <algorithm>

#include "core/base/byte_codec.h"
#include "core/base/limits.h"
#include "core/base/message_version.h"
#include "core/base/status_macros.h"

namespace henge {
namespace {

constexpr uint8_t kSignalMessageVersion = 1;
constexpr size_t kSignalledKeyBytesMin = 2;

absl::Status CorruptSignal() { return absl::InvalidArgumentError("a signal message that is truncated or corrupt"); }

}  // namespace

std::string SignalPoll::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kSignalMessageVersion);
  out.Fixed64(subscription);
  out.Varint(scope.bucket.value());
  out.Byte(scope.prefix ? 1 : 0);
  out.String(scope.key);
  out.Fixed64(session);
  out.Varint(sequence);
  out.Byte(ends ? 1 : 0);
  return bytes;
}

absl::StatusOr<SignalPoll> SignalPoll::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(in, kSignalMessageVersion, "a signal message"));
  SignalPoll poll;
  poll.subscription = in.Fixed64();
  poll.scope.bucket = BucketId(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX)));
  poll.scope.prefix = in.VarintUpTo(1) == 1;
  poll.scope.key = in.String();
  poll.session = in.Fixed64();
  poll.sequence = in.Varint();
  poll.ends = in.VarintUpTo(1) == 1;
  if (!in.AtEnd() || poll.scope.key.size() > kKeyBytesMax) return CorruptSignal();
  return poll;
}

std::string SignalAnswer::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kSignalMessageVersion);
  out.Fixed64(session);
  out.Varint(sequence);
  out.Varint(keys.size());
  for (const std::string& key : keys) out.String(key);
  return bytes;
}

absl::StatusOr<SignalAnswer> SignalAnswer::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(in, kSignalMessageVersion, "a signal message"));
  SignalAnswer answer;
  answer.session = in.Fixed64();
  answer.sequence = in.Varint();
  answer.keys.resize(in.Count(kSignalledKeyBytesMin));
  for (std::string& key : answer.keys) key = in.String();
  const auto is_key = [](const std::string& key) { return CheckKey(key).ok(); };
  if (!in.AtEnd() || !std::ranges::all_of(answer.keys, is_key)) return CorruptSignal();
  return answer;
}

}  // namespace henge
