// Validates a client's request for a range, and encodes the cursors of its pages.
//
// The functions are pure. The request is untrusted input, and each error says what was wrong and what to do. A cursor
// consists of a format byte, a hash of its range, one or two keys, and a checksum.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/release_level.h"
#include "core/model/messages/range_message.h"
#include "core/model/messages/record_range.h"
#include "core/model/ring/ring.h"

namespace henge {

inline constexpr uint32_t kRangeKeysDefault = 1000;
inline constexpr uint32_t kRangeBytesDefault = uint32_t{1} << 20;
inline constexpr uint32_t kRangeBytesMax = uint32_t{2} << 20;

struct RangePlan {
  RecordRange keys;        // The keys after the cursor. Its limit is the size of the client's page.
  uint32_t bytes_max = 0;  // The page ends once it holds this many bytes.
  // A hash of the cluster, the bucket, the range's start and end, and the order. A cursor is valid only for the same
  // hash.
  uint64_t identity = 0;
  std::string shown;  // The last key that the earlier pages have returned. Empty if they have returned none.
};

// Validates `query`, and returns its plan. Fails with NOT_FOUND for an unknown bucket, with FAILED_PRECONDITION in a
// cluster that is too old, and with INVALID_ARGUMENT for a prefix that doesn't lie in one partition, a bad bound or
// cursor, or a bucket that is neither versioned nor typed.
absl::StatusOr<RangePlan> PlanRange(const RangeQuery& query, const Ring& ring);

// Returns the cursor of `page`, which has read the keys up to `last`, including deleted and expired ones.
//
// A cursor stands behind the last key that the client has got, so that it leads to all keys that are added behind that
// one. Only an empty page before the end moves it further, since the range must get past its deleted keys. From
// kLevelOfBucketScans on, such a cursor remembers the client's last key, and the last page goes back there.
std::string RangeCursorAfter(const RangePlan& plan, const RangeResult& page, std::string_view last, ReleaseLevel level);

}  // namespace henge
