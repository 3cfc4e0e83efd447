// The causal context that a client carries from a read to its next write: opaque to it, bound to one key.
//
// Encoding: docs/internals/FORMAT.md, "Context". Contexts are untrusted input: OpenContext() refuses what SealContext()
// didn't make for this key of this cluster, and what is longer than kContextBytesMax.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/model/versions/retried_writes.h"
#include "core/model/versions/version_vector.h"

namespace henge {

// The context that covers no version, whatever the key is. A client gets it where it has seen nothing of the key, since
// an empty one would read as the wish to replace all values (P52). It is never opened: a request with it has none.
inline constexpr std::string_view kCoversNothing{"\0", 1};

// What the key held when a client got its context (P65).
struct ShownVersions {
  // The writes that made the versions, also deleted and expired ones. They ascend, and none stands twice.
  absl::InlinedVector<OpId, 1> writes;
  bool has_value = false;  // one of the versions was live

  bool Has(const OpId& op_id) const;
  bool operator==(const ShownVersions&) const = default;
};

struct Context {
  VersionVector vv;
  uint64_t hlc_max = 0;  // the greatest stamp among the versions that it covers (P9)
  // The partition's era when the client got it; 0 = not told, or no round had begun. After a later round of reaping the
  // record may show nothing of what the client wrote with this context.
  Era era = Era();
  // The client's own last version, if `vv` can't cover it without covering a value that the client has not seen (P52).
  std::optional<Dot> own = {};
  // No owner has shown the client what the key holds. A delete with this context must then reach one (P53).
  bool without_owner = false;
  RetriedWrites retried = {};               // as the record listed them (P62)
  std::optional<ShownVersions> shown = {};  // none in the contexts of cluster versions before 0.7

  bool operator==(const Context&) const = default;
};

// OpenContext takes the result back. A vector that is too long for that gives the empty string.
std::string SealContext(const Context& context, ClusterId cluster, BucketId bucket, std::string_view key);

// INVALID_ARGUMENT, saying which of these it was: too long, truncated or corrupt, of another cluster, of another key.
// An empty `sealed` is the empty context (a blind write).
absl::StatusOr<Context> OpenContext(std::string_view sealed, ClusterId cluster, BucketId bucket, std::string_view key);

}  // namespace henge
