// Values in a cache bucket that only one caller computes at a time, however many want them (docs/guide/caches.md).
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

// None is above 30 days.
struct ComputeOptions {
  std::chrono::seconds ttl{0};  // of the value; 0 = that of the bucket
  // From so long before its expiry on, one caller computes the next value while the others get the present one.
  std::chrono::seconds refresh_before{0};
  // So long after the death of the caller that computes it, another one takes over. A living one renews its claim.
  std::chrono::seconds compute_timeout{5};
  // For the value of another caller. Then the call ends with DEADLINE_EXCEEDED. A claim is renewed for nearly as long.
  std::chrono::milliseconds wait_timeout{30'000};
};

// A cheap handle, safe for use from many threads.
class Cache {
 public:
  explicit Cache(Client client, RedisOptions options = {}) : redis_(std::move(client), std::move(options)) {}

  // `compute` runs on this thread, at most once. Its error is returned, unless there is an earlier value. If the cache
  // is out of reach or full, or this client may only read, the value is computed without being stored. Nor is it
  // stored if the key was written, deleted or invalidated meanwhile.
  absl::StatusOr<std::string> GetOrCompute(const std::string& key,
                                           const std::function<absl::StatusOr<std::string>()>& compute,
                                           const ComputeOptions& options = {}) const;

  // Makes the next caller compute the value again. The others get the old one meanwhile, for at most `stale_for`.
  absl::Status Invalidate(const std::string& key, std::chrono::seconds stale_for) const;

 private:
  Redis redis_;
};

}  // namespace v0
}  // namespace henge
