// The canonical encoding of an Object: docs/internals/FORMAT.md, "Object".

#include <span>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/byte_codec.h"
#include "core/model/versions/object.h"
#include "core/model/versions/vv_codec.h"

namespace henge {
namespace {

constexpr uint8_t kObjectVersion = 1;
// Also lists retried writes. An object without any keeps the first format.
constexpr uint8_t kObjectVersionWithRetries = 2;

constexpr uint8_t kTombstone = 1;
constexpr uint8_t kExpires = 2;
constexpr uint8_t kOperation = 4;
constexpr uint8_t kTouched = 8;
constexpr uint8_t kTombstoneWithBytes = 16;

// Actor index, counter, flags, hlc, value length.
constexpr size_t kSiblingBytesMin = 1 + 1 + 1 + 8 + 1;
constexpr size_t kSiblingHeaderBytesMax = 3 * kVarintBytesMax + 1 + 8 + 8 + 24 + 8;

uint8_t FlagsOf(const Sibling& sibling) {
  uint8_t flags = 0;
  if (sibling.tombstone) flags |= kTombstone;
  if (sibling.expires_at_ms != 0) flags |= kExpires;
  if (!sibling.op_id.IsNone() || sibling.request_hash != 0) flags |= kOperation;
  if (sibling.touched != 0) flags |= kTouched;
  if (sibling.tombstone && !sibling.value.empty()) flags |= kTombstoneWithBytes;
  return flags;
}

// The index in `entries` of the actor of each sibling, asked in ascending order.
class ActorCursor {
 public:
  explicit ActorCursor(std::span<const VersionVector::Entry> entries) : entries_(entries) {}

  size_t IndexOf(const Actor& actor) {
    while (index_ < entries_.size() && entries_[index_].actor < actor) ++index_;
    return index_;
  }

 private:
  std::span<const VersionVector::Entry> entries_;
  size_t index_ = 0;
};

char* PutSiblingHeader(char* to, const Sibling& sibling, size_t actor_index) {
  const uint8_t flags = FlagsOf(sibling);
  to = PutVarint(to, actor_index);
  to = PutVarint(to, sibling.dot.counter);
  *to++ = static_cast<char>(flags);
  to = PutFixed64(to, sibling.hlc);
  if (flags & kExpires) to = PutFixed64(to, static_cast<uint64_t>(sibling.expires_at_ms));
  if (flags & kOperation) {
    to = PutFixed64(to, sibling.op_id.high);
    to = PutFixed64(to, sibling.op_id.low);
    to = PutFixed64(to, sibling.request_hash);
  }
  if (flags & kTouched) to = PutFixed64(to, sibling.touched);
  return PutVarint(to, sibling.value.size());
}

// Fails `in` for what PutSiblingHeader doesn't write.
Sibling ReadSibling(ByteReader* in, const VersionVector& vv) {
  Sibling sibling;
  const size_t actor_index = in->Varint();
  if (actor_index >= vv.size()) {
    in->Fail();
    return sibling;
  }
  const VersionVector::Entry& entry = vv.entries()[actor_index];
  sibling.dot = Dot{entry.actor, in->VarintUpTo(entry.counter)};
  const uint8_t flags = in->Byte();
  sibling.tombstone = (flags & kTombstone) != 0;
  sibling.hlc = in->Fixed64();
  if (flags & kExpires) sibling.expires_at_ms = static_cast<int64_t>(in->Fixed64());
  if (flags & kOperation) {
    sibling.op_id.high = in->Fixed64();
    sibling.op_id.low = in->Fixed64();
    sibling.request_hash = in->Fixed64();
  }
  if (flags & kTouched) sibling.touched = in->Fixed64();
  sibling.value = in->String();
  if (sibling.dot.counter == 0 || flags != FlagsOf(sibling)) in->Fail();
  return sibling;
}

absl::Status NotAnObject(const char* why) {
  return absl::DataLossError(
      absl::StrCat("cannot parse the message as an object: ", why, "; the record must be taken from another replica"));
}

}  // namespace

size_t Object::EncodedSize() const {
  size_t size = 1 + EncodedVvSize(vv_) + VarintSize(siblings_.size());
  if (!retried_.empty()) size += retried_.EncodedSize();
  ActorCursor actors(vv_.entries());
  for (const Sibling& sibling : siblings_) {
    const uint8_t flags = FlagsOf(sibling);
    size += VarintSize(actors.IndexOf(sibling.dot.actor)) + VarintSize(sibling.dot.counter) + 1 + 8;
    if (flags & kExpires) size += 8;
    if (flags & kOperation) size += 24;
    if (flags & kTouched) size += 8;
    size += VarintSize(sibling.value.size()) + sibling.value.size();
  }
  return size;
}

void Object::EncodeTo(std::string* out) const {
  out->reserve(out->size() + EncodedSize());
  out->push_back(static_cast<char>(retried_.empty() ? kObjectVersion : kObjectVersionWithRetries));
  EncodeVv(vv_, out);
  if (!retried_.empty()) retried_.EncodeTo(out);
  char buffer[kSiblingHeaderBytesMax];
  out->append(buffer, PutVarint(buffer, siblings_.size()) - buffer);
  ActorCursor actors(vv_.entries());
  for (const Sibling& sibling : siblings_) {
    out->append(buffer, PutSiblingHeader(buffer, sibling, actors.IndexOf(sibling.dot.actor)) - buffer);
    out->append(sibling.value);
  }
}

std::string Object::Encode() const {
  std::string out;
  EncodeTo(&out);
  return out;
}

absl::StatusOr<Object> Object::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  const uint8_t version = in.Byte();
  if (version != kObjectVersion && version != kObjectVersionWithRetries) {
    return NotAnObject(bytes.empty() ? "empty" : "unknown format version");
  }
  Object object;
  object.vv_ = DecodeVv(&in);
  if (!in.ok()) return NotAnObject("its version vector is truncated or not canonical");
  if (version == kObjectVersionWithRetries) {
    object.retried_ = RetriedWrites::Decode(&in);
    if (object.retried_.empty()) return NotAnObject("its list of retried writes is truncated or not canonical");
  }
  const size_t count = in.Count(kSiblingBytesMin);
  object.siblings_.reserve(count);
  for (size_t i = 0; i < count; ++i) {
    Sibling sibling = ReadSibling(&in, object.vv_);
    if (!in.ok()) break;
    if (i > 0 && sibling <= object.siblings_.back()) return NotAnObject("its siblings are out of order");
    object.siblings_.push_back(std::move(sibling));
  }
  if (!in.ok()) return NotAnObject("a sibling is truncated, not canonical or not covered by the version vector");
  if (in.remaining() > 0) return NotAnObject("bytes follow its end");
  return object;
}

}  // namespace henge
