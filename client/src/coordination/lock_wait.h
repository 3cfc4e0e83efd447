// A LockWait waits for a lock with a series of unary calls. The node holds each call until it grants the lock or the
// call's wait is over.
//
// A LockWait lives on the stack of the waiting thread. Its calls bypass the SDK's streams, which would mistake the long
// wait for a failure of the node.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"
#include "client/src/transport/engine.h"
#include "henge/lock.h"

namespace henge::sdk {

struct LockGrant {
  uint64_t token = 0;
  SteadyTime asked;  // When the successful call began. The lock lasts for at least its TTL from then.
};

class LockWait {
 public:
  LockWait(Engine& engine, std::string_view name, const LockOptions& options, uint64_t holder);

  absl::StatusOr<LockGrant> Run();
  // Returns true if the cluster may have given this client the lock or a place in its queue, even though Run() has
  // failed.
  bool may_be_listed() const { return may_be_listed_; }

 private:
  absl::StatusOr<LockGrant> Ask(SteadyTime wait_until);
  absl::StatusOr<v1::Reply> Send(Connection& node, const v1::Request& request, SteadyDuration timeout) const;
  bool Cancelled() const {
    return engine_.operations().is_closing() || (options_.cancelled != nullptr && options_.cancelled());
  }

  Engine& engine_;
  const LockOptions& options_;
  Call call_;  // also remembers the nodes that were tried
  bool may_be_listed_ = false;
};

}  // namespace henge::sdk
