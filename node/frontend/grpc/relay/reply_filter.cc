#include "node/frontend/grpc/relay/reply_filter.h"

#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/base/status_macros.h"
#include "node/frontend/grpc/call_identity.h"
#include "node/frontend/grpc/hidden_buckets.h"
#include "node/frontend/grpc/large_tags.h"
#include "node/frontend/grpc/orders/upgrade_calls.h"

namespace henge {

ReplyFilter::ReplyFilter(const Door& door, const Caller& caller)
    : sight_(SightOf(door, caller)), readable_(ReadableBuckets(door, caller)) {}

absl::Status ReplyFilter::Apply(const ClusterState& /*state*/, const v1::ClusterStateRequest& request,
                                v1::ClusterStateReply* reply) const {
  if (sight_.is_total()) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(ClusterState theirs, ClusterState::Decode(reply->state()));
  reply->set_state(EncodeForClients(WithShownBuckets(sight_, std::move(theirs)), request));
  reply->set_digest(Hash64(reply->state()));
  return absl::OkStatus();
}

absl::Status ReplyFilter::Apply(const ClusterState& state, const v1::NodeStatusRequest& request,
                                v1::NodeStatusReply* reply) const {
  std::vector<HotKey> hot_keys;
  if (request.hot_keys()) AppendHotKeys(reply->hot_keys(), &hot_keys);
  ReportHotKeys(std::move(hot_keys), readable_, reply->mutable_hot_keys());
  std::vector<LargeSlot> slots;
  for (const v1::LargeSlot& one : reply->large_slots()) {
    slots.push_back({one.bucket(), static_cast<uint16_t>(one.slot()), one.tag(), one.bytes()});
  }
  reply->clear_large_slots();
  ReportLargeSlots(slots, readable_, reply);
  HideBuckets(sight_, state, reply);
  return absl::OkStatus();
}

absl::Status ReplyFilter::Apply(const ClusterState& state, const v1::BackupsRequest& /*request*/,
                                v1::BackupsReply* reply) const {
  HideBuckets(sight_, state, reply);
  return absl::OkStatus();
}

}  // namespace henge
