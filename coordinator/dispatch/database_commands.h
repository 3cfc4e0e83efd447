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

// DBSIZE counts keys one by one in a bucket with at most this many records. The limit is lower for a bucket that is
// spread over many partitions, where each key may cost a round trip.
inline constexpr uint64_t kExactSizeTogetherMax = 10'000;
inline constexpr uint64_t kExactSizeSpreadMax = 200;
// A flush deletes keys one by one only if there are at most CoordinatorOptions::flush_deletes_max of them. For a bucket
// that is spread over many partitions, that limit is divided by this number.
inline constexpr int kSpreadFlushDivisor = 10;

// Runs one command on all keys of a database, and returns its reply. The caller must have checked the command's
// arguments and the client's rights. The pointers must stay valid until the task has ended.
using DatabaseCommand = Task<std::string> (*)(DispatchCall* call, const Bucket* bucket, const CommandWords* words);

// Returns the function that runs `spec`, or null for a command that a sequencer runs.
DatabaseCommand FindDatabaseCommand(const CommandSpec& spec);

// Runs SWAPDB outside a transaction or script. Unlike the other commands here, it is atomic, and must not be retried
// after an error.
Task<std::string> SwapDatabases(DispatchCall* call, const CommandWords* words);

}  // namespace henge
