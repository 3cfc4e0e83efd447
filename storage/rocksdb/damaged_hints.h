// Saves the hints of a damaged store.
//
// RocksDB stops again and again at the same damage, so a damaged store can't go on. A hint may be the only copy of a
// write, so nothing is thrown away. The node moves the store aside, and begins a new one with all hints that can be
// read. It can't know the lost ones. So partitions in which hints may be missing get dirty marks of all segments
// (P17). Before the owners agree there, nothing is reaped and this member doesn't leave (P18, P19).
//
// A crash at any point costs nothing: the next start goes on with the copy. A store that was copied is never read
// again, because its hints have been delivered meanwhile. Internal to storage; blocks, so it is for the start only.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "core/runtime/tracer.h"
#include "storage/records/store_engine.h"
#include "storage/rocksdb/database/rocks_base.h"

namespace henge {

// Moves the closed store of `options` aside, because of `why`. DATA_LOSS if another one is there already: a disk that
// damages two stores needs an operator.
absl::Status SetHintsAside(const StoreOptions& options, const absl::Status& why, Tracer& tracer);

// Copies the readable hints of a store that was set aside into `to`, and marks the partitions of the others. Does
// nothing if there is no such store, or if it was copied before. `options` are those of `to`.
absl::Status SaveHints(const StoreOptions& options, RocksBase& to, Tracer& tracer);

}  // namespace henge
