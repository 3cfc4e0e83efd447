// PeerRequest and PeerReply <-> their messages on the wire (proto/henge/v1/peer.proto).
//
// Pure functions. Messages from the wire are untrusted: the *FromProto functions check partitions, sizes and numbers.
// Strings are moved, never copied, in both directions. The *ToProto functions may get a used message: they set every
// field but the id, and reuse its memory.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "core/model/messages/messages.h"
#include "henge/v1/peer.pb.h"

namespace henge {

// The partition of requests that have none. Its shard runs on the control loop, whatever the number of shards.
inline constexpr PartitionId kControlPartition{0};

// The partition whose shard serves `request`.
PartitionId PartitionOfRequest(const PeerRequest& request);
// Its `valid_until`, which a transport has to turn into the peer's time. Null for a request without that field.
std::optional<MonotonicTime>* ValidityOfRequest(PeerRequest& request);
// In the bounds on calls, a list counts as its items.
uint32_t ItemsOfRequest(const PeerRequest& request);
// Null unless `reply` leaves its call open.
const ListReply* EarlyPartOf(const absl::StatusOr<PeerReply>& reply);

void PeerRequestToProto(PeerRequest request, Duration budget, v1::PeerCall* out);
// Moves the strings out of `in`. INVALID_ARGUMENT, with the reason, for a bad call.
absl::StatusOr<PeerRequest> PeerRequestFromProto(v1::PeerCall* in);

void PeerReplyToProto(absl::StatusOr<PeerReply> reply, v1::PeerAnswer* out);
// The reply, or the status that the peer answered. INTERNAL for an answer that this program never writes.
absl::StatusOr<PeerReply> PeerReplyFromProto(v1::PeerAnswer* in);

}  // namespace henge
