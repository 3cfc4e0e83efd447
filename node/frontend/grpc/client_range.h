// Pure conversions for the request and the reply of Kv.Range.
#pragma once

#include "absl/status/statusor.h"
#include "core/base/time.h"
#include "core/model/messages/range_message.h"
#include "henge/v1/client.pb.h"

namespace henge {

// Returns INVALID_ARGUMENT for an unknown quorum mode. The coordinator validates the other fields.
absl::StatusOr<RangeQuery> RangeQueryFromProto(const v1::RangeRequest& request, Duration budget);

void RangeResultToProto(RangeResult result, v1::RangeReply* out);

}  // namespace henge
