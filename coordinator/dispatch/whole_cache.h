// Counts, lists and flushes the keys of a cache. They lie only in memory, so a scan of the stores doesn't find them
// (docs/internals/design/0080-caches.md).
//
// Runs on the dispatcher's loop. The pointers must stay valid until the task has ended.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "coordinator/dispatch/dispatch_call.h"

namespace henge {

Task<absl::StatusOr<KeyTotals>> CountCache(DispatchCall* call, const Bucket* cache);
// Returns about `keys` keys with their types, in whole segments from `*segment` on. Advances `*segment` to the first
// segment that was not listed.
Task<absl::StatusOr<std::vector<ScanRecord>>> ListCache(DispatchCall* call, const Bucket* cache, uint32_t keys,
                                                        uint32_t* segment);
// Deletes the keys of the cache, and returns the reply. A cache that lies in a single partition is emptied completely,
// even if `call` covers only some hash slots.
Task<std::string> FlushCache(DispatchCall* call, const Bucket* cache);

}  // namespace henge
