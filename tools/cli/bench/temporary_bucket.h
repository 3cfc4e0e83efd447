// A bucket that a command makes for itself and drops at its end, however that comes.
//
// Thread-safe: the command creates it, and an interrupt may drop it from another thread.
#pragma once

#include <mutex>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "henge/admin.h"

namespace henge::cli {

class TemporaryBucket {
 public:
  TemporaryBucket(std::string endpoints, AdminOptions options)
      : endpoints_(std::move(endpoints)), options_(std::move(options)) {}

  // As AdminOptions::cluster, for the calls from now on.
  void StayIn(uint64_t cluster) {
    std::lock_guard lock(mutex_);
    options_.cluster = cluster;
  }
  // As henge::CreateBucket, once. CANCELLED after Drop().
  absl::StatusOr<uint64_t> Create(const BucketOptions& bucket);
  // Waits for a Create() that is under way. Does nothing if there is no bucket.
  absl::Status Drop();

 private:
  const std::string endpoints_;
  std::mutex mutex_;  // held during the calls to the cluster
  AdminOptions options_;
  std::string name_;  // empty: there is no bucket
  bool dropped_ = false;
};

}  // namespace henge::cli
