// The read edge: decides what a client sees of a record.
//
// Pure. Nothing here changes a record: versions that stand for one mutation are collapsed for the client only (P8).
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "core/model/versions/conflict.h"
#include "core/model/versions/context.h"
#include "core/model/versions/dot.h"
#include "core/model/versions/object.h"

namespace henge {

using VisibleSiblings = absl::InlinedVector<const Sibling*, 2>;

// The values of `object` that are neither deleted nor expired at `now_ms`, the newest stamp first. Of several versions
// with one op_id only the newest is there. The order is the same for every reader. The pointers live as long as
// `object` stays as it is.
VisibleSiblings VisibleAt(const Object& object, int64_t now_ms);

// When each of `visible` expires, 0 = never. Empty if none does.
std::vector<int64_t> ExpiriesOf(const VisibleSiblings& visible);

// The context that covers all that `object` knows.
Context ReadContext(const Object& object);

// The context of a reply to a read at `now_ms`: as ReadContext, and it says what the client was shown (P65).
Context ContextOfReply(const Object& object, int64_t now_ms);

// The context of a reply to a write: `client` joined with the new version `dot`. None if that would cover a value in
// `object` that the client has not seen: its next write would remove that value.
std::optional<Context> WriteContext(const Object& object, const Context& client, const Dot& dot);

// The context of a reply to a write for which there is no WriteContext. It names the new version `dot` alone (P52).
Context ContextWithOwn(Context client, const Dot& dot);

// Returns the context that replaces all of `object`, if that holds a version which the replacing write `op_id` has yet
// to replace (P50). `object` must cover the version of that write.
std::optional<Context> OtherVersions(const Object& object, const OpId& op_id, ConflictPolicy conflict);

// Whether somebody has written the key since its client got the context `seen` (P65). A version that the context
// doesn't cover is a change, with these exceptions:
// - It was made by another attempt of a write that the client has seen, or of the client's own write `op_id`.
// - It is deleted or expired, and all that the client has seen still stands beside it.
bool HasChanged(const Object& object, const Context& seen, int64_t now_ms, const OpId& op_id = {});

// Whether a key that has no record any more has changed since its client got the context `seen`.
bool HasLostValue(const Context& seen);

// ABORTED: a mutation was to be applied only if the key has no version that its client has not seen.
absl::Status ChangedError();
// For a mutation that another node may have made since (P8).
absl::Status TooLateError();

// INVALID_ARGUMENT: the op_id of a mutation stands for another mutation already (P8).
absl::Status OpIdReuseError();

}  // namespace henge
