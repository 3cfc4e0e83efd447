// Adds to a job what its sequencer has asked for: another database, or a listing of keys. Runs on the dispatcher's
// loop.
//
// All pointers must stay valid until the task has ended.
#pragma once

#include <cstddef>

#include "coordinator/dispatch/dispatch_call.h"

namespace henge {

// Limits on the number and the total size of the keys listed for a script or a transaction. The kSelection limits apply
// if the sequencer's result has a listing mark. A cache, or a sequencer that serves alone, gives no mark. The lower
// kListing limits then apply, and count all keys of the database.
inline constexpr size_t kListingKeysMax = 10'000;
inline constexpr size_t kListingBytesMax = size_t{1} << 20;
inline constexpr size_t kSelectionKeysMax = 400'000;
inline constexpr size_t kSelectionBytesMax = size_t{64} << 20;

// Adds to `job` what `result` asks for. Each need is met at most once, so a job can't ask forever. Only a listing may
// be renewed.
Task<absl::Status> MeetNeed(DispatchCall* call, const Bucket* selected, const JobResult* result, CommandJob* job);

}  // namespace henge
