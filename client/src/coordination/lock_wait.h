// The wait for a lock: single calls that a node holds until the lock is granted, one after the other.
//
// Lives on the stack of the waiting thread. The calls bypass the streams, which take a late answer for a failure.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"
#include "client/src/transport/engine.h"
#include "henge/lock.h"

namespace henge::sdk {

struct LockGrant {
  uint64_t token = 0;
  SteadyTime asked;  // the lock lasts for its TTL from then on, at least
};

class LockWait {
 public:
  LockWait(Engine& engine, std::string_view name, const LockOptions& options, uint64_t holder);

  absl::StatusOr<LockGrant> Run();
  // Whether the holder may have the lock, or a place in its queue, although Run() has failed.
  bool may_be_listed() const { return may_be_listed_; }

 private:
  absl::StatusOr<LockGrant> Ask(SteadyTime wait_until);
  absl::StatusOr<v1::Reply> Send(Connection& node, const v1::Request& request, SteadyDuration timeout) const;
  bool Cancelled() const { return options_.cancelled != nullptr && options_.cancelled(); }

  Engine& engine_;
  const LockOptions& options_;
  Call call_;  // also remembers the nodes that were tried
  bool may_be_listed_ = false;
};

}  // namespace henge::sdk
