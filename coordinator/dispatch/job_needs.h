// Adds to a job what the sequencer needs to run its script or transaction: another database, or a list of a database's
// keys. Runs on the dispatcher's loop.
//
// All pointers must stay valid until the task has ended.
#pragma once

#include <cstddef>

#include "coordinator/dispatch/dispatch_call.h"

namespace henge {

// Limits on the number and the total size of the keys that are listed for a script or a transaction. Usually the
// sequencer asks for only some keys, sets JobResult::listing_mark, and the kSelection limits apply. In a cache, or
// without a majority, the sequencer asks for all keys of the database, and the lower kListing limits apply.
inline constexpr size_t kListingKeysMax = 10'000;
inline constexpr size_t kListingBytesMax = size_t{1} << 20;
inline constexpr size_t kSelectionKeysMax = 400'000;
inline constexpr size_t kSelectionBytesMax = size_t{64} << 20;

// Adds to `job` what the sequencer's `result` asks for. Fails if the sequencer asks for the same thing twice, so that a
// job can't loop forever. Only a list of keys may be requested again.
Task<absl::Status> MeetNeed(DispatchCall* call, const Bucket* selected, const JobResult* result, CommandJob* job);

}  // namespace henge
