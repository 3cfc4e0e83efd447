// The envelope of a gossip message. It names the sender's cluster and cluster state, and says what the receiver should
// know of its condition (docs/internals/FORMAT.md, "Gossip").
//
// A value. For a few bytes, each probe also tells which of two nodes has a newer state, whose clock is off, and who
// can't answer reads yet.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/ids.h"

namespace henge {

inline constexpr uint8_t kGossipEnvelopeVersion = 2;

struct GossipEnvelope {
  ClusterId cluster;
  StateVersion version;     // of the sender's cluster state
  uint64_t digest = 0;      // of that state: equal versions with different digests raise an alarm (P30)
  std::string message;      // a SwimCall or a SwimAnswer, encoded
  int64_t wall_ms = 0;      // the sender's wall clock; 0 = untold
  uint32_t recovering = 0;  // partitions that the sender answers no reads of (P15)

  bool operator==(const GossipEnvelope&) const = default;
  std::string Encode() const;
  // INVALID_ARGUMENT for bytes that are no envelope; FAILED_PRECONDITION for a later version.
  static absl::StatusOr<GossipEnvelope> Decode(std::string_view bytes);
};

}  // namespace henge
