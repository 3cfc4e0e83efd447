// The interface through which a node sends messages to other sites (docs/internals/design/0090-sites.md).
//
// Each node has one instance, which is thread-safe. A call may be refused or lost, run twice, lose its reply, or be
// answered late. Calls may be reordered.
#pragma once

#include <cstddef>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/base/time.h"
#include "core/runtime/executor.h"

namespace henge {

// The maximum size of a request or a reply, before compression.
inline constexpr size_t kLinkMessageBytesMax = size_t{48} << 20;

struct LinkTarget {
  std::string site;     // The name that the target's certificate must have.
  std::string address;  // The host:port at which a node of that site accepts connections from other sites.
};

class SiteLinks {
 public:
  using Callback = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;

  virtual ~SiteLinks() = default;

  // Sends `request` to Node::ServeLink at the target. Posts `done` to `loop` exactly once, with the reply's bytes.
  // Errors come only from the transport: UNAVAILABLE with a reason, or DEADLINE_EXCEEDED at `deadline`.
  virtual void Call(const LinkTarget& to, std::string request, MonotonicTime deadline, Executor& loop,
                    Callback done) = 0;
};

}  // namespace henge
