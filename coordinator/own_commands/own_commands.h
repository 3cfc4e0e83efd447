// The commands that a node sends for its own work. They may read all buckets.
//
// They run on the loop of the dispatcher, which outlives them.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "coordinator/dispatch/command_dispatcher.h"
#include "core/runtime/task.h"
#include "redis/model/types/typed_value.h"

namespace henge {

// Makes the sequencers use these keys of a typed bucket. They then delete those that have expired (T18), and empty the
// pages of deleted collections (T15).
Task<absl::Status> TouchKeys(CommandDispatcher* dispatcher, std::string bucket, std::vector<std::string> keys);

// Makes the sequencers send these keys of a cache to all their owners again, and returns those that exist. That counts
// as no use of them. Before kLevelOfWatchUses a key is sent only if an owner has restarted since its last write.
Task<absl::StatusOr<std::vector<std::string>>> ResendCachedKeys(CommandDispatcher* dispatcher, std::string cache,
                                                                std::span<const std::string> keys);

// The fields and the expiry of a hash at one instant; no fields if the key is absent. UNAVAILABLE if the commands fail,
// as for a key of another type.
Task<absl::StatusOr<TypedValue>> ReadHashAtSequencer(CommandDispatcher* dispatcher, std::string bucket, std::string key,
                                                     Duration budget);

// The reply of PTTL for each key of a database, or 0 where it has failed.
Task<std::vector<int64_t>> ReadTtls(CommandDispatcher* dispatcher, int database, std::vector<std::string> keys);

}  // namespace henge
