// The rules for a write on the condition that its key is absent, in a versioned bucket (P67). Pure.
//
// It is a conditional put without a context. So its retry can't tell by a context whether a tombstone is older than the
// write, or has deleted the value of an earlier attempt. Therefore the first attempt enters the record's list of
// retried writes too (P62), and the tombstone inherits that entry.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "coordinator/coordinator_core.h"
#include "coordinator/request_checks.h"

namespace henge {

// A first attempt doesn't enter a list that has so many entries, since a busy key would otherwise grow with each write.
inline constexpr size_t kListedAbsentWritesMax = 16;

// Checks a kSet with the condition kAbsent, and gives it `if_unchanged`, so that it takes the key's lease.
absl::Status MakeWriteIfAbsent(const CoordinatorCore& core, const CheckedRequest& checked, ClientRequest* request);

// Returns whether the write may go on, given the record that a majority holds. It must not if the key has a value, or
// if an earlier attempt may have written one that is gone.
bool MayWriteIfAbsent(const Object& record, const OpId& op_id, bool retry, int64_t now_ms);

// Works like NumberOfAttempt(), for a record with the list `known`.
AttemptNumber AttemptOfWriteIfAbsent(const ClientRequest& request, const RetriedWrites& known);

// Returns the reason for a refusal, given whether an earlier attempt is in doubt.
absl::Status PresentError(bool in_doubt);

}  // namespace henge
