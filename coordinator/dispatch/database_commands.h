// The commands about all keys of a database: SCAN, KEYS, RANDOMKEY, DBSIZE, FLUSHDB and FLUSHALL.
//
// They run on the dispatcher's loop. They read from the owners page by page, so they block no other client, and are not
// atomic.
#pragma once

#include <cstdint>
#include <string>

#include "coordinator/dispatch/dispatch_call.h"
#include "redis/command_spec.h"

namespace henge {

// DBSIZE counts keys one by one in a bucket with at most this many records. The limit is lower for a spread bucket,
// where each key may cost a round trip.
inline constexpr uint64_t kExactSizeTogetherMax = 10'000;
inline constexpr uint64_t kExactSizeSpreadMax = 200;
// A flush deletes the keys of a spread bucket one by one only up to CoordinatorOptions::flush_deletes_max divided by
// this number.
inline constexpr int kSpreadFlushDivisor = 10;

// Runs one such command, and returns its reply. The caller must have checked the words and the role. The pointers must
// stay valid until the task has ended.
using DatabaseCommand = Task<std::string> (*)(DispatchCall* call, const Bucket* bucket, const CommandWords* words);

// Returns the function that runs `spec`, or null for a command that a sequencer runs.
DatabaseCommand FindDatabaseCommand(const CommandSpec& spec);

// Runs SWAPDB outside a transaction or script. Unlike the other commands here, it is atomic, and must not be retried
// after an error.
Task<std::string> SwapDatabases(DispatchCall* call, const CommandWords* words);

}  // namespace henge
