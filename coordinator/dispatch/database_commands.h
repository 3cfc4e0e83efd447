// The commands about all keys of a database: SCAN, KEYS, RANDOMKEY, DBSIZE, FLUSHDB and FLUSHALL.
//
// On the dispatcher's loop. They read the owners page by page, so they hold up no other client, and are not atomic.
#pragma once

#include <cstdint>
#include <string>

#include "coordinator/dispatch/dispatch_call.h"
#include "redis/command_spec.h"

namespace henge {

// Up to so many records, DBSIZE counts the keys one by one. In a spread bucket each may cost a round trip.
inline constexpr uint64_t kExactSizeTogetherMax = 10'000;
inline constexpr uint64_t kExactSizeSpreadMax = 200;
// A flush deletes the keys of a spread bucket one by one up to this share of CoordinatorOptions::flush_deletes_max.
inline constexpr int kSpreadFlushDivisor = 10;

// Returns the reply. The words and the role have been checked. The pointers last until the task has ended.
using DatabaseCommand = Task<std::string> (*)(DispatchCall* call, const Bucket* bucket, const CommandWords* words);

// Null for a command that a sequencer runs.
DatabaseCommand FindDatabaseCommand(const CommandSpec& spec);

// SWAPDB outside a transaction or script. Unlike the others, it is atomic, and must not run again after an error.
Task<std::string> SwapDatabases(DispatchCall* call, const CommandWords* words);

}  // namespace henge
