// The read before a mutation. It finds out whether the mutation was made already (P8), and what a delete without a
// context covers (P38).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"
#include "coordinator/coordinator_core.h"
#include "coordinator/request_checks.h"
#include "core/base/ids.h"
#include "core/model/versions/context.h"
#include "core/runtime/task.h"

namespace henge {

struct LookupQuery {
  OpId op_id;  // none = look for nothing
  uint64_t request_hash = 0;
  bool for_context = false;   // read as for a client, because the mutation replaces what is read (P14, P38)
  bool if_unchanged = false;  // the mutation is conditional: find it even if a later version was built on it
};

// The record that holds the mutation already, or a later version that was built on it.
struct FoundOp {
  std::shared_ptr<const std::string> object;
  Era era;                                   // of `object`, as in MergeRequest
  absl::InlinedVector<MemberId, 4> holders;  // have it durably
  uint32_t siblings_live = 0;
  std::optional<Context> next_context;
  std::shared_ptr<void> room;  // the share of a large `object` in the memory for reads
};

struct Lookup {
  std::optional<FoundOp> found;
  Context context;      // of all that was read
  bool unseen = false;  // there is a version that the request's context doesn't cover
  // If `found` is none: whether other mutations made all versions since the request's context. An owner that didn't
  // answer may still have this mutation, beside the other versions.
  bool ruled_out = true;
};

// Reads a majority of owners. A fallback that coordinates also reads hints. If the request covers no version, a
// fallback whose hints lack the op_id counts as an answer: without an owner no node knows more (P8). UNAVAILABLE or
// DEADLINE_EXCEEDED if too few nodes answer. INVALID_ARGUMENT if the op_id belongs to another mutation.
Task<absl::StatusOr<Lookup>> LookUp(CorePtr core, CheckedRequest request, LookupQuery query);

}  // namespace henge
