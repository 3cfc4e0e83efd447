// Converts the requests and the pages of Kv.Range and Kv.Scan between Protobuf and the node's types. The functions have
// no side effects.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "core/base/time.h"
#include "core/model/messages/range_message.h"
#include "henge/v1/client.pb.h"
#include "node/shards/node.h"

namespace henge {

// Returns INVALID_ARGUMENT for an unknown quorum mode. The coordinator validates the other fields.
absl::StatusOr<RangeQuery> RangeQueryFromProto(const v1::RangeRequest& request, Duration budget);

void RangeResultToProto(RangeResult result, v1::RangeReply* out);

// Sorts the records as if each slot were a partition. The command `henge` of 0.4 finds its place within a page by this
// order.
void SortAsPerSlot(const Bucket* bucket, std::vector<ScanRecord>* records);

// A page with something that the request's client doesn't know becomes an error.
void ScanToProto(absl::StatusOr<ScanResultPage> page, const v1::ScanPageRequest& request, v1::ScanPageReply* out);

}  // namespace henge
