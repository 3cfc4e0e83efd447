// The messages by which a scan asks an owner where the next record lies (docs/internals/FORMAT.md, "Seek"). It then
// passes over the partitions before that.
//
// Values with a canonical encoding, bodies of ControlKind::kSeek.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/fields.h"
#include "core/base/ids.h"

namespace henge {

inline constexpr uint8_t kSeekMessageVersion = 1;

struct SeekAsk {
  // Both nodes must go by the same cluster state: the answer is about the partitions that the callee owns in it.
  ClusterId cluster;
  StateVersion state_version;
  PartitionId from;
  BucketId bucket;
  std::string prefix;  // of the keys

  bool operator==(const SeekAsk&) const = default;
  std::string Encode() const;
  // INVALID_ARGUMENT for malformed bytes; FAILED_PRECONDITION for another version.
  static absl::StatusOr<SeekAsk> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(field::Fixed(m.cluster), m.state_version, m.from, m.bucket, field::UpTo(m.prefix, kKeyBytesMax));
  }
};

struct SeekAnswer {
  // The callee has no such record in the partitions that it owns from SeekAsk::from to before this one.
  // kPartitionCount: to the end of the ring.
  int until = 0;

  bool operator==(const SeekAnswer&) const = default;
  std::string Encode() const;
  static absl::StatusOr<SeekAnswer> Decode(std::string_view bytes);
  static auto Fields(auto& m) { return field::List(field::UpTo(m.until, kPartitionCount)); }
};

}  // namespace henge
