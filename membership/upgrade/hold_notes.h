// The durable form of what a member knows about the hold of an upgrade (docs/internals/FORMAT.md, "Metadata").
//
// The release before this one reads and writes only the first of the two notes. So a hold outlasts a rollback, and this
// release can tell whether that one has taken an order meanwhile.
#pragma once

#include "absl/status/statusor.h"
#include "core/runtime/executor.h"
#include "core/runtime/meta_store.h"
#include "membership/model/upgrade/hold_order.h"

namespace henge {

// Blocks, so it is only for the start of the node.
absl::StatusOr<MemberHold> ReadHoldNotes(MetaStore& store);

// Posts `done` to `loop` once `hold` is durable.
void CommitHoldNotes(MetaStore& store, const MemberHold& hold, Executor& loop, MetaStore::MetaDone done);

}  // namespace henge
