// The seam to other sites, at the level of messages (docs/internals/design/0090-sites.md).
//
// One for each node; thread-safe. A call may be refused or lost, run twice, lose its reply, or be answered late. Calls
// keep no order.
#pragma once

#include <cstddef>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/base/time.h"
#include "core/runtime/executor.h"

namespace henge {

// Of a request or a reply, before compression.
inline constexpr size_t kLinkMessageBytesMax = size_t{48} << 20;

struct LinkTarget {
  std::string site;     // the name that its certificate must have
  std::string address;  // host:port of one of its link ports
};

class SiteLinks {
 public:
  using Callback = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;

  virtual ~SiteLinks() = default;

  // Has Node::ServeLink run at the target. `done` is posted to `loop` exactly once, with the bytes that this has
  // answered. Each error is one of the way: UNAVAILABLE, which says why, or DEADLINE_EXCEEDED by `deadline`.
  virtual void Call(const LinkTarget& to, std::string request, MonotonicTime deadline, Executor& loop,
                    Callback done) = 0;
};

}  // namespace henge
