// Cached values that only one caller computes at a time, however many request them (docs/guide/caches.md).
//
//   henge::Cache pages(*client, {.bucket = "pages"});
//   absl::StatusOr<std::string> page = pages.GetOrCompute("/home", [] { return Render("/home"); }, {.ttl = 60s});
//
// Client::Put, Get and Delete work on the same keys.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "henge/redis.h"

namespace henge {
inline namespace v0 {

// No duration in these options may exceed 30 days.
struct ComputeOptions {
  std::chrono::seconds ttl{0};  // The value's lifetime. 0 selects the bucket's TTL.
  // This long before the value expires, one caller computes the next value while the others get the current one.
  std::chrono::seconds refresh_before{0};
  // If the caller that computes a value dies, another caller takes over after this time. A live caller keeps renewing
  // its exclusive right to compute, so a computation may take longer.
  std::chrono::seconds compute_timeout{5};
  // How long a call waits for another caller's value before it fails with DEADLINE_EXCEEDED. Shortly before this time
  // has passed, a caller that is still computing lets a waiting caller compute too.
  std::chrono::milliseconds wait_timeout{30'000};
};

// A cheap handle, safe for use from many threads.
class Cache {
 public:
  explicit Cache(Client client, RedisOptions options = {}) : redis_(std::move(client), std::move(options)) {}

  // Returns the value of `key`, and computes it if necessary. `compute` runs on this thread, at most once. If `compute`
  // fails, the call returns the cache's earlier value, or the error if there is no such value.
  //
  // The computed value is not stored if the cache is unreachable or full, if this client may only read, or if the key
  // was written, deleted or invalidated meanwhile.
  absl::StatusOr<std::string> GetOrCompute(const std::string& key,
                                           const std::function<absl::StatusOr<std::string>()>& compute,
                                           const ComputeOptions& options = {}) const;

  // Makes the next caller compute the value again. Other callers get the old value meanwhile, for at most `stale_for`.
  absl::Status Invalidate(const std::string& key, std::chrono::seconds stale_for) const;

 private:
  Redis redis_;
};

}  // namespace v0
}  // namespace henge
