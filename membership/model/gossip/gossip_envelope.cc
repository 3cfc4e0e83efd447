#include "membership/model/gossip/gossip_envelope.h"

#include <algorithm>

#include "core/base/byte_codec.h"
#include "core/base/limits.h"
#include "core/base/message_version.h"
#include "core/base/status_macros.h"

namespace henge {
namespace {

// Two million years.
constexpr uint64_t kWallMsMax = uint64_t{1} << 56;

}  // namespace

std::string GossipEnvelope::Encode() const {
  std::string out;
  ByteWriter writer(&out);
  writer.Byte(kGossipEnvelopeVersion);
  writer.Fixed64(cluster.value());
  writer.Varint(version.value());
  writer.Fixed64(digest);
  writer.Varint(static_cast<uint64_t>(std::max<int64_t>(wall_ms, 0)));
  writer.Varint(recovering);
  writer.Raw(message);
  return out;
}

absl::StatusOr<GossipEnvelope> GossipEnvelope::Decode(std::string_view bytes) {
  ByteReader reader(bytes);
  HENGE_RETURN_IF_ERROR(ReadMessageVersion(reader, kGossipEnvelopeVersion, "a gossip envelope"));
  GossipEnvelope envelope;
  envelope.cluster = ClusterId(reader.Fixed64());
  envelope.version = StateVersion(reader.Varint());
  envelope.digest = reader.Fixed64();
  envelope.wall_ms = static_cast<int64_t>(reader.VarintUpTo(kWallMsMax));
  envelope.recovering = static_cast<uint32_t>(reader.VarintUpTo(kPartitionCount));
  if (!reader.ok()) return absl::InvalidArgumentError("a gossip envelope that is truncated or corrupt");
  envelope.message = std::string(reader.Raw(reader.remaining()));
  return envelope;
}

}  // namespace henge
