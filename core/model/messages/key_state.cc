#include "core/model/messages/key_state.h"

#include <algorithm>
#include <utility>

#include "core/base/byte_codec.h"
#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "core/model/messages/ballots.h"
#include "core/model/versions/hlc.h"

namespace henge {
namespace {

constexpr uint8_t kKeyStateFormat = 1;
constexpr size_t kWaiterBytesMin = 8 + 1;
constexpr size_t kWriteBytesMin = 16 + 3;
constexpr size_t kUsualStateBytes = 128;  // without the value
// Bounds a decoded time. No clock reaches it, and the sum of a few such times doesn't overflow.
constexpr uint64_t kTimeMsMax = uint64_t{1} << 56;

void WriteTime(int64_t ms, ByteWriter* out) { out->Varint(static_cast<uint64_t>(std::max<int64_t>(ms, 0))); }
int64_t ReadTime(ByteReader* in) { return static_cast<int64_t>(in->VarintUpTo(kTimeMsMax)); }

}  // namespace

Object KeyState::ToRecord(const RecordKey& key, int64_t wall_ms) const {
  Sibling sibling{.tombstone = !has_value()};
  sibling.value.reserve(value.size() + kUsualStateBytes);
  ByteWriter out(&sibling.value);
  out.Byte(kKeyStateFormat);
  WriteTime(written_ms, &out);
  out.Varint(version);
  out.Varint(holder);
  WriteTime(ends_ms, &out);
  WriteTime(expires_at_ms, &out);
  out.Varint(waiters.size());
  for (const LockWaiter& waiter : waiters) {
    out.Fixed64(waiter.holder);
    WriteTime(waiter.ends_ms, &out);
  }
  out.Varint(writes.size());
  for (const RecentWrite& write : writes) {
    out.Fixed64(write.id.high);
    out.Fixed64(write.id.low);
    out.Varint(write.reply.stored().first);
    out.Varint(static_cast<uint64_t>(write.reply.stored().second));
    out.Byte(write.chosen ? 1 : 0);
  }
  out.Raw(value);
  // The record gets an expiry too, so that garbage collection erases a value that nobody reads again. `touched` gets
  // the time of the write, which the store's key counts need.
  if (ends_ms != 0) {
    sibling.expires_at_ms = expires_at_ms + kExpiryLateMsMax;
    sibling.touched = static_cast<uint64_t>(std::max<int64_t>(wall_ms, 1)) << HybridClock::kLogicalBits;
  }
  return RecordUnder(ballot, key, std::move(sibling));
}

absl::StatusOr<KeyState> KeyState::FromRecord(const Object& record) {
  KeyState state;
  if (record.siblings().empty()) return state;
  const Sibling& sibling = record.siblings().front();
  ByteReader in(sibling.value);
  if (in.Byte() != kKeyStateFormat) in.Fail();
  state.ballot = sibling.hlc;
  state.written_ms = ReadTime(&in);
  state.version = in.Varint();
  state.holder = in.Varint();
  state.ends_ms = ReadTime(&in);
  state.expires_at_ms = ReadTime(&in);
  state.waiters.resize(in.Count(kWaiterBytesMin));
  for (LockWaiter& waiter : state.waiters) waiter = {.holder = in.Fixed64(), .ends_ms = ReadTime(&in)};
  state.writes.resize(in.Count(kWriteBytesMin));
  for (RecentWrite& write : state.writes) {
    write = {.id = {in.Fixed64(), in.Fixed64()},
             .reply = KeptReply(KeptReply::Stored{in.Varint(), static_cast<int64_t>(in.Varint())}),
             .chosen = in.VarintUpTo(1) == 1};
  }
  state.value = in.Raw(in.remaining());
  const bool fits =
      state.has_value() ? !sibling.tombstone : sibling.tombstone && state.holder == 0 && state.ends_ms == 0;
  if (in.ok() && fits && state.ballot != 0 && record.siblings().size() == 1) return state;
  return absl::DataLossError("cannot parse the record as a linearizable key: it must be taken from another replica");
}

absl::StatusOr<KeyState> KeyState::FromBytes(std::string_view bytes) {
  if (bytes.empty()) return KeyState();
  HENGE_ASSIGN_OR_RETURN(const Object record, Object::Decode(bytes));
  return FromRecord(record);
}

void KeyState::DropValue() {
  version = holder = 0;
  ends_ms = expires_at_ms = 0;
  value.clear();
}

void KeyState::Adopt(SequencerTime now, uint64_t age_ms) {
  const int64_t passed_ms = written_ms + static_cast<int64_t>(std::min(age_ms, kTimeMsMax));
  // The result is at least 1, because 0 means "never".
  const auto from_now = [now](int64_t left_ms) { return std::max<int64_t>(now.running_ms + left_ms, 1); };
  if (ends_ms != 0) ends_ms = from_now(std::min(ends_ms - passed_ms, expires_at_ms + kExpiryLateMsMax - now.wall_ms));
  for (LockWaiter& waiter : waiters) waiter.ends_ms = from_now(waiter.ends_ms - passed_ms);
  written_ms = now.running_ms;
}

bool KeyState::Expire(int64_t running_ms) {
  const bool ended = ends_ms != 0 && ends_ms <= running_ms;
  if (ended) DropValue();
  return std::erase_if(waiters, [running_ms](const LockWaiter& w) { return w.ends_ms <= running_ms; }) > 0 || ended;
}

void KeyState::SettleWrites(size_t count) {
  HENGE_CHECK(count <= writes.size());
  const auto end = writes.begin() + static_cast<ptrdiff_t>(count);
  const auto kept = std::remove_if(writes.begin(), end, [](const RecentWrite& write) { return write.chosen; });
  std::for_each(writes.begin(), kept, [](RecentWrite& write) { write.chosen = true; });
  writes.erase(kept, end);
}

}  // namespace henge
