// The rules for a write on the condition that its key is absent, in a versioned bucket (P67). Pure.
//
// It is a conditional put without a context. So its retry can't tell by a context whether a tombstone is older than the
// write, or has deleted the value of an earlier attempt. Therefore the first attempt enters the record's list of
// retried writes too (P62), and the tombstone inherits that entry.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "core/model/versions/object.h"

namespace henge {

// A first attempt doesn't enter a list that has so many entries, since a busy key would otherwise grow with each write.
inline constexpr size_t kListedAbsentWritesMax = 16;

// Returns whether the write may go on, given the record that a majority holds. It must not if the key has a value, or
// if an earlier attempt may have written one that is gone.
bool MayWriteIfAbsent(const Object& record, const OpId& op_id, bool retry, int64_t now_ms);

// Returns the number under which an attempt mints on a record with the list `known`. `usual` is the number that it
// would have as any other write.
AttemptNumber AttemptOfWriteIfAbsent(AttemptNumber usual, const RetriedWrites& known);

// Returns the reason for a refusal, given whether an earlier attempt is in doubt.
absl::Status PresentError(bool in_doubt);

}  // namespace henge
