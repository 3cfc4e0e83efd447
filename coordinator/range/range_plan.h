// The checks of a client's request for a range, and the cursors of its pages.
//
// Pure. The request is untrusted input. Each error says what was wrong and what to do. A cursor has a format byte, a
// hash of the range that it belongs to, the last key of its page, and a checksum.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "coordinator/request_checks.h"
#include "core/model/messages/range_message.h"
#include "core/model/messages/record_range.h"

namespace henge {

inline constexpr uint32_t kRangeKeysDefault = 1000;
inline constexpr uint32_t kRangeBytesDefault = uint32_t{1} << 20;
inline constexpr uint32_t kRangeBytesMax = uint32_t{2} << 20;

struct RangePlan {
  CheckedRequest read;     // as for a get of the prefix
  RecordRange keys;        // those behind the cursor; the limit is that of the client's page
  uint32_t bytes_max = 0;  // the page ends once it has as much
  uint64_t identity = 0;   // a hash of the cluster, the bucket, the bounds and the order
};

// Errors as CheckRequest, and INVALID_ARGUMENT for a prefix without a hash tag, a bad bound or cursor, or a bucket that
// is not versioned. FAILED_PRECONDITION before kLevelOfRanges.
absl::StatusOr<RangePlan> PlanRange(const RangeQuery& query, const Ring& ring, const CoordinatorOptions& options,
                                    MonotonicTime now);

// The cursor of a page that ends with `last`.
std::string SealRangeCursor(const RangePlan& plan, std::string_view last);

}  // namespace henge
