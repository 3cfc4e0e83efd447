// The lease on a key, which a coordinator takes from a majority of the owners before a conditional write (P43).
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "coordinator/coordinator_core.h"
#include "coordinator/request_checks.h"
#include "core/runtime/task.h"

namespace henge {

struct KeyLease {
  uint64_t holder = 0;  // random
  uint64_t stamp = 0;   // for the new version: greater than those of all earlier holders
  MonotonicTime until;  // nobody else can have the lease before
};

// Waits while another coordinator has the lease, at most until `apply_by` of the request: then DEADLINE_EXCEEDED. If
// too few owners answer, the error is that of a read from a majority. A sloppy request then gets no lease and no error,
// provided that as many nodes answer as its write needs (P55).
Task<absl::StatusOr<std::optional<KeyLease>>> TakeLease(CorePtr core, CheckedRequest request);

// After `until`: whether nobody else has had the lease since.
Task<bool> HasKeptLease(CorePtr core, RecordKey key, KeyLease lease, MonotonicTime deadline);

// Tells the owners, and waits for no answer.
void EndLease(const CorePtr& core, const RecordKey& key, const KeyLease& lease);

}  // namespace henge
