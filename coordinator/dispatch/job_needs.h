// Gives a job what its sequencer has asked for: another database, or the names of keys. On the dispatcher's loop.
//
// All pointers must last until the task has ended.
#pragma once

#include <cstddef>

#include "coordinator/dispatch/dispatch_call.h"

namespace henge {

// The keys that a script or a transaction can get from listings, and their bytes. Without a mark in the result, as
// from a cache or a sequencer that serves alone, the lower ones hold, and for all keys of the database.
inline constexpr size_t kListingKeysMax = 10'000;
inline constexpr size_t kListingBytesMax = size_t{1} << 20;
inline constexpr size_t kSelectionKeysMax = 400'000;
inline constexpr size_t kSelectionBytesMax = size_t{64} << 20;

// Each need is met once at most, so a job can't ask forever. Only a listing may have to be renewed.
Task<absl::Status> MeetNeed(DispatchCall* call, const Bucket* selected, const JobResult* result, CommandJob* job);

}  // namespace henge
