// The commands that a node sends for its own work. They may read all buckets.
//
// They run on the dispatcher's loop. The dispatcher must outlive them.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "coordinator/dispatch/command_dispatcher.h"
#include "core/runtime/task.h"
#include "redis/model/types/typed_value.h"

namespace henge {

// Makes the sequencers load `keys` of a typed bucket. The sequencers then delete the keys that have expired (T18), and
// empty the extra records (pages) that deleted collections have left behind (T15).
Task<absl::Status> TouchKeys(CommandDispatcher* dispatcher, std::string bucket, std::vector<std::string> keys);

// Makes the sequencers send `keys` of a cache to all their owners again, and returns the keys that exist. This doesn't
// count as a use of the keys for eviction. Below the release level kLevelOfWatchUses, a key is sent only if an owner
// has restarted since the key's last write.
Task<absl::StatusOr<std::vector<std::string>>> ResendCachedKeys(CommandDispatcher* dispatcher, std::string cache,
                                                                std::span<const std::string> keys);

// Reads the fields and the expiry of a hash atomically. An absent key has no fields. Returns UNAVAILABLE if the
// commands fail, for example on a key of another type.
Task<absl::StatusOr<TypedValue>> ReadHashAtSequencer(CommandDispatcher* dispatcher, std::string bucket, std::string key,
                                                     Duration budget);

// Returns the reply of PTTL for each of `keys` in a database, or 0 for a key whose command failed.
Task<std::vector<int64_t>> ReadTtls(CommandDispatcher* dispatcher, int database, std::vector<std::string> keys);

}  // namespace henge
