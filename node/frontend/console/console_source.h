// The data that the console shows of a running node and its cluster, as JSON.
//
// Implemented over the messages of proto/henge/v1/console.proto. Any thread calls these methods, and none waits.
#pragma once

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "node/frontend/console/caller.h"

namespace henge {

struct KeyQuestion {
  std::string bucket;
  std::string key;
  ConsoleCaller caller;
  std::string authorization;  // the header; empty: none
};

class ConsoleSource {
 public:
  virtual ~ConsoleSource() = default;

  // GET /api/v1/cluster.
  virtual absl::StatusOr<std::string> ClusterJson(const ConsoleCaller& caller) = 0;
  // GET /api/v1/ring.
  virtual absl::StatusOr<std::string> RingJson() = 0;
  // GET /api/v1/hot-keys. It refuses callers as the next one does.
  virtual absl::StatusOr<std::string> HotKeysJson(const ConsoleCaller& caller, const std::string& authorization) = 0;
  // GET /api/v1/key. `done` runs once, or never if the node ends before: UNAUTHENTICATED or PERMISSION_DENIED for a
  // caller who may not read the key, INVALID_ARGUMENT, NOT_FOUND (bucket).
  virtual void TellKey(KeyQuestion question, absl::AnyInvocable<void(absl::StatusOr<std::string>)> done) = 0;
  // GET /api/v1/sites. `done` runs as above.
  virtual void TellSites(absl::AnyInvocable<void(absl::StatusOr<std::string>)> done) = 0;
};

}  // namespace henge
