// Gives a typed bucket another placement or number of tablets, while clients work. The cluster does that by itself
// once it has begun.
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
  std::string tablets = {};    // of a spread bucket: their number, or "per-slot"
};

struct ConversionView {
  // A command that has used keys of several slots in the last week. A spread bucket would refuse it.
  struct CrossSlotCommand {
    std::string name;  // in lower case; "exec" stands for a transaction
    uint64_t calls = 0;
    uint64_t seconds_ago = 0;  // of the last one
  };

  std::string phase;      // "together", "copying", "paused" or "spread"
  double share = 0;       // of the bucket that has been read, from 0 to 1
  uint64_t records = 0;   // that have been copied, including changed ones
  uint64_t behind = 0;    // changed records that have yet to be copied
  std::string waits_for;  // empty while it goes on
  std::vector<CrossSlotCommand> cross_slot;
  std::vector<std::string> silent;  // owners that have not told theirs
  BucketLayout present = {};
  BucketLayout goal = {};  // the present one if there is nothing to do
};

// To begin what is under way or done is no error. All but kLook need the role of an administrator in the bucket.
// Blocks, as all of henge/admin.h. UNIMPLEMENTED: the node runs an earlier version.
absl::StatusOr<ConversionView> ConvertBucket(std::string_view endpoints, std::string_view bucket,
                                             ConversionAction action, const AdminOptions& options);
// The same with a goal; ConvertBucket takes any spread bucket. The goal's tablets may also be "auto", or empty for any.
absl::StatusOr<ConversionView> ConvertBucketTo(std::string_view endpoints, std::string_view bucket,
                                               const BucketLayout& goal, ConversionAction action,
                                               const AdminOptions& options);

}  // namespace v0
}  // namespace henge
