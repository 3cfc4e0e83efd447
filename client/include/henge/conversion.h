// Converts a typed bucket (one with Redis types) while clients keep using it. A conversion changes whether the keys lie
// together in one partition or are spread, or into how many tablets (ranges of hash slots) they are divided. Once a
// conversion has begun, the cluster completes it by itself.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/admin.h"

namespace henge {
inline namespace v0 {

enum class ConversionAction : uint8_t { kLook, kBegin, kCancel };

struct BucketLayout {
  std::string placement = {};  // "together" or "spread"
  std::string tablets = {};    // For a spread bucket, the number of tablets or "per-slot".
};

struct ConversionView {
  // A command that has used keys of several hash slots in the last week. A bucket that is spread over the nodes would
  // refuse such a call.
  struct CrossSlotCommand {
    std::string name;  // in lower case; "exec" stands for a transaction
    uint64_t calls = 0;
    uint64_t seconds_ago = 0;  // The time since the last such call.
  };

  std::string phase;      // "together", "copying", "paused" or "spread"
  double share = 0;       // The fraction of the bucket that has been read, from 0 to 1.
  uint64_t records = 0;   // The records copied so far, including repeated copies of changed records.
  uint64_t behind = 0;    // changed records that have yet to be copied
  std::string waits_for;  // What blocks the conversion. Empty while it makes progress.
  std::vector<CrossSlotCommand> cross_slot;
  std::vector<std::string> silent;  // The names of the bucket's replica nodes that have not answered.
  BucketLayout present = {};
  BucketLayout goal = {};  // The layout after the conversion. Equals `present` if there is nothing to convert.
};

// Shows, begins or cancels the conversion of `bucket` to a spread bucket. Beginning one that is running or done is not
// an error. All actions but kLook need the admin role in the bucket. The call blocks, like those of henge/admin.h. It
// returns UNIMPLEMENTED if the node runs an earlier release.
absl::StatusOr<ConversionView> ConvertBucket(std::string_view endpoints, std::string_view bucket,
                                             ConversionAction action, const AdminOptions& options);
// Acts as ConvertBucket(), but converts to the layout `goal`. `goal.tablets` may also be "auto", or empty to accept any
// number, as ConvertBucket() does.
absl::StatusOr<ConversionView> ConvertBucketTo(std::string_view endpoints, std::string_view bucket,
                                               const BucketLayout& goal, ConversionAction action,
                                               const AdminOptions& options);

}  // namespace v0
}  // namespace henge
