// The causal context that a client carries from a read to its next write: opaque to it, bound to one key.
//
// Encoding: docs/internals/FORMAT.md, "Context". Contexts are untrusted input: OpenContext() refuses what SealContext()
// didn't make for this key of this cluster, and what is longer than kContextBytesMax.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/model/versions/version_vector.h"

namespace henge {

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

  bool operator==(const Context&) const = default;
};

// OpenContext takes the result back. A vector that is too long for that gives the empty context.
std::string SealContext(const Context& context, ClusterId cluster, BucketId bucket, std::string_view key);

// INVALID_ARGUMENT, saying which of these it was: too long, truncated or corrupt, of another cluster, of another key.
// An empty `sealed` is the empty context (a blind write).
absl::StatusOr<Context> OpenContext(std::string_view sealed, ClusterId cluster, BucketId bucket, std::string_view key);

}  // namespace henge
