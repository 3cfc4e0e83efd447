// The read before a mutation. It finds out whether the mutation was made already (P8), whether the key has changed,
// and what a replacing write covers (P50).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"
#include "coordinator/coordinator_core.h"
#include "coordinator/read_round.h"
#include "coordinator/request_checks.h"
#include "core/base/ids.h"
#include "core/model/versions/context.h"
#include "core/runtime/task.h"

namespace henge {

struct LookupQuery {
  OpId op_id;  // none = look for nothing
  uint64_t request_hash = 0;
  bool for_context = false;   // read as for a client, because the mutation replaces what is read (P50)
  bool if_unchanged = false;  // the mutation is conditional: find it even if a later version was built on it
  bool needs_owner = false;   // a fallback coordinates a delete that is no success without an owner (P53)
  bool if_absent = false;     // its condition is that the key is absent (P67)
};

// The record that holds the mutation already, or a later version that was built on it.
struct FoundOp {
  std::shared_ptr<const std::string> object;
  Era era;                                   // of `object`, as in MergeRequest
  absl::InlinedVector<MemberId, 4> holders;  // have it durably
  uint32_t siblings_live = 0;
  int64_t expires_at_ms = 0;  // of the mutation's version
  std::optional<Context> next_context;
  std::shared_ptr<void> room;  // the share of a large `object` in the memory for reads
};

struct Lookup {
  std::optional<FoundOp> found;
  Context context;            // of all that was read
  bool changed = false;       // the key has changed since the request's context
  int owners = 0;             // that have answered
  bool partial = false;       // they are fewer than the read wanted (P54)
  bool has_new_copy = false;  // one of them has a new disk, and may lack acknowledged writes (P15)
  bool has_others = false;    // a replacing write has yet to replace a version beside the one that was found
  bool own_is_gone = false;   // the version that the context names alone may have been reaped (P52)
  // If `found` is none: whether other mutations made all versions since the request's context. An owner that didn't
  // answer may still have this mutation, beside the other versions.
  bool none_built_on = true;
};

// Reads a majority of owners, or R of them for a context. A sloppy request settles for as many nodes as its write
// needs. A fallback that coordinates also reads hints. Unless the query needs an owner, a fallback without one counts
// as an answer then: without an owner no node knows more (P8). UNAVAILABLE or DEADLINE_EXCEEDED if too few nodes
// answer. INVALID_ARGUMENT if the op_id belongs to another mutation.
Task<absl::StatusOr<Lookup>> LookUp(CorePtr core, CheckedRequest request, LookupQuery query);

// P65: reads the record after the write `op_id`, and drops the versions that the writes in `shown` have minted since
// its client saw them. Returns the record without them, or none if there is nothing to drop.
Task<absl::StatusOr<std::optional<FoundOp>>> DropRemintedVersions(CorePtr core, RecordKey key, OpId op_id,
                                                                  ShownVersions shown, ReadPlan plan,
                                                                  MonotonicTime deadline);

}  // namespace henge
