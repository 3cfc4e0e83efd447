#include "tools/cli/bench/temporary_bucket.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace henge::cli {

absl::StatusOr<uint64_t> TemporaryBucket::Create(const BucketOptions& bucket) {
  std::lock_guard lock(mutex_);
  if (dropped_) return absl::CancelledError("the command was interrupted");
  absl::StatusOr<uint64_t> version = CreateBucket(endpoints_, bucket, options_);
  const bool in_doubt = absl::IsUnavailable(version.status()) || absl::IsDeadlineExceeded(version.status());
  if (version.ok()) name_ = bucket.name;
  if (!in_doubt) return version;
  return absl::Status(version.status().code(),
                      absl::StrCat(version.status().message(), "; if 'henge bucket list' shows ", bucket.name,
                                   " later, remove it by 'henge bucket drop ", bucket.name, " --yes'"));
}

absl::Status TemporaryBucket::Drop() {
  std::lock_guard lock(mutex_);
  dropped_ = true;
  if (name_.empty()) return absl::OkStatus();
  const std::string name = std::exchange(name_, "");
  return DropBucket(endpoints_, name, options_).status();
}

}  // namespace henge::cli
