// Counts, lists and flushes a cache, which has no records to scan (docs/internals/design/0080-caches.md).
//
// On the dispatcher's loop. The pointers last until the task has ended.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "coordinator/dispatch/dispatch_call.h"

namespace henge {

Task<absl::StatusOr<KeyTotals>> CountCache(DispatchCall* call, const Bucket* cache);
// About `keys` keys with their types, in whole segments from `*segment` on, which it moves to the next one.
Task<absl::StatusOr<std::vector<ScanRecord>>> ListCache(DispatchCall* call, const Bucket* cache, uint32_t keys,
                                                        uint32_t* segment);
// Returns the reply. A together cache is emptied whole, whatever slots the call is about.
Task<std::string> FlushCache(DispatchCall* call, const Bucket* cache);

}  // namespace henge
