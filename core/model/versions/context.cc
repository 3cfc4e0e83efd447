#include <algorithm>

#include "core/model/versions/context.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/byte_codec.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/model/versions/vv_codec.h"

namespace henge {
namespace {

constexpr uint8_t kWithoutEra = 1;
constexpr uint8_t kWithEra = 2;
// Also says whether an owner was seen, and may name the client's own version.
constexpr uint8_t kWithOwn = 3;
// Also lists the retried writes, and may say what the key held.
constexpr uint8_t kWithWrites = 4;
constexpr size_t kOpIdBytes = 16;

// What a context of the last format says about the key.
enum class ShownKind : uint8_t { kUntold = 0, kNoValue = 1, kValue = 2 };
constexpr size_t kChecksumBytes = 8;
constexpr size_t kUsualBytesBesideVector = 64;
constexpr uint64_t kKeyHashSeed = 0x636f6e74'00000000;  // "cont", then the bucket id
constexpr uint64_t kChecksumSeed = 0x636f6e74'73756d00;

uint64_t KeyHash(BucketId bucket, std::string_view key) { return Hash64(key, kKeyHashSeed | bucket.value()); }

absl::Status Refused(const std::string& why) { return absl::InvalidArgumentError(absl::StrCat("the context ", why)); }

absl::Status Corrupt() {
  return Refused("is truncated or corrupt: pass the bytes of the last read of this key unchanged, or read it again");
}

// The client's own version takes the form of a vector with at most one entry.
void WriteOwnPart(const Context& context, std::string* out) {
  ByteWriter(out).Byte(context.without_owner ? 1 : 0);
  VersionVector own;
  if (context.own.has_value()) own.Raise(context.own->actor, context.own->counter);
  EncodeVv(own, out);
}

// Returns false for bytes that SealContext doesn't write.
bool ReadOwnPart(ByteReader* in, Context* context) {
  const uint8_t without_owner = in->Byte();
  const VersionVector own = DecodeVv(in);
  if (without_owner > 1 || own.size() > 1) return false;
  context->without_owner = without_owner == 1;
  if (!own.empty()) context->own = Dot{own.entries()[0].actor, own.entries()[0].counter};
  return true;
}

void WriteWrites(const Context& context, std::string* sealed) {
  context.retried.EncodeTo(sealed);
  ByteWriter out(sealed);
  if (!context.shown.has_value()) return out.Byte(static_cast<uint8_t>(ShownKind::kUntold));
  out.Byte(static_cast<uint8_t>(context.shown->has_value ? ShownKind::kValue : ShownKind::kNoValue));
  out.Varint(context.shown->writes.size());
  for (const OpId& op_id : context.shown->writes) {
    out.Fixed64(op_id.high);
    out.Fixed64(op_id.low);
  }
}

// Fails `in` for bytes that SealContext doesn't write.
void ReadWrites(ByteReader* in, Context* context) {
  context->retried = RetriedWrites::Decode(in);
  const auto kind = static_cast<ShownKind>(in->Byte());
  if (kind == ShownKind::kUntold) return;
  if (kind > ShownKind::kValue) return in->Fail();
  ShownVersions& shown = context->shown.emplace();
  shown.has_value = kind == ShownKind::kValue;
  OpId previous;
  for (size_t left = in->Count(kOpIdBytes); left > 0; --left) {
    const OpId op_id{in->Fixed64(), in->Fixed64()};
    if (op_id <= previous) return in->Fail();
    shown.writes.push_back(op_id);
    previous = op_id;
  }
}

// Returns the earliest format that holds all of `context`, so that programs of earlier releases read what they can.
uint8_t FormatOf(const Context& context) {
  if (context.shown.has_value() || !context.retried.empty()) return kWithWrites;
  if (context.own.has_value() || context.without_owner) return kWithOwn;
  return context.era != Era() ? kWithEra : kWithoutEra;
}

}  // namespace

bool ShownVersions::Has(const OpId& op_id) const { return std::ranges::binary_search(writes, op_id); }

std::string SealContext(const Context& context, ClusterId cluster, BucketId bucket, std::string_view key) {
  const uint8_t format = FormatOf(context);
  std::string sealed;
  sealed.reserve(kUsualBytesBesideVector + EncodedVvSize(context.vv));
  ByteWriter out(&sealed);
  out.Byte(format);
  out.Fixed64(cluster.value());
  out.Fixed64(KeyHash(bucket, key));
  out.Fixed64(context.hlc_max);
  if (format >= kWithEra) out.Varint(context.era.value());
  EncodeVv(context.vv, &sealed);
  if (format >= kWithOwn) WriteOwnPart(context, &sealed);
  if (format >= kWithWrites) WriteWrites(context, &sealed);
  out.Fixed64(Hash64(sealed, kChecksumSeed));
  return sealed.size() <= kContextBytesMax ? sealed : std::string();
}

absl::StatusOr<Context> OpenContext(std::string_view sealed, ClusterId cluster, BucketId bucket, std::string_view key) {
  if (sealed.empty()) return Context();
  if (sealed.size() > kContextBytesMax) {
    return Refused(absl::StrCat("is too long, ", sealed.size(), " bytes where ", kContextBytesMax,
                                " is the limit: pass the bytes of the last read of this key unchanged"));
  }
  if (sealed.size() < kChecksumBytes) return Corrupt();
  const std::string_view body = sealed.substr(0, sealed.size() - kChecksumBytes);
  ByteReader checksum(sealed.substr(body.size()));
  if (checksum.Fixed64() != Hash64(body, kChecksumSeed)) return Corrupt();

  ByteReader in(body);
  const uint8_t version = in.Byte();
  if (version < kWithoutEra || version > kWithWrites) {
    return Refused(absl::StrCat("has format version ", version, ", this node knows up to ", kWithWrites,
                                ": read the key again through this node"));
  }
  const ClusterId of_cluster(in.Fixed64());
  const uint64_t of_key = in.Fixed64();
  Context context;
  context.hlc_max = in.Fixed64();
  if (version >= kWithEra) context.era = Era(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX)));
  context.vv = DecodeVv(&in);
  if (version >= kWithOwn && !ReadOwnPart(&in, &context)) return Corrupt();
  if (version >= kWithWrites) ReadWrites(&in, &context);
  if (!in.AtEnd() || version != FormatOf(context)) return Corrupt();
  if (of_cluster != cluster) {
    return Refused("was made by another cluster: read the key from this cluster before writing to it");
  }
  if (of_key != KeyHash(bucket, key)) {
    return Refused("was made for another key: pass the context of the last read of the key that is written");
  }
  return context;
}

}  // namespace henge
