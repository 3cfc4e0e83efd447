// BucketSight says of which buckets a client may learn anything: that they exist, their settings and their sizes.
//
// A plain value, which holds the client's roles as they were when it was made.
#pragma once

#include <algorithm>
#include <optional>
#include <string_view>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "core/model/messages/access_rules.h"
#include "core/model/ring/databases.h"

namespace henge {

class BucketSight {
 public:
  // `principal` is null for a client that the rules don't know. A node without rules hides nothing.
  BucketSight(bool has_rules, const Principal* principal) {
    if (!has_rules) return;
    if (principal == nullptr) {
      limited_to_.emplace();
      return;
    }
    // An administrator of the cluster gets the names anyway, in backups and logs, and its tools need all buckets.
    const Role in_all = principal->RoleIn(kAllBuckets);
    const auto shuts_out = [](const auto& role) { return role.second == Role::kNone; };
    if (in_all == Role::kAdmin || (in_all != Role::kNone && std::ranges::none_of(principal->buckets, shuts_out)))
      return;
    limited_to_ = *principal;
  }

  // Returns true if no bucket is hidden, whichever buckets there are.
  bool is_total() const { return !limited_to_.has_value(); }
  // The bucket of the functions is never hidden, because the clients of all databases share its content.
  bool Shows(std::string_view bucket) const {
    return !limited_to_.has_value() || bucket == kFunctionBucket || limited_to_->RoleIn(bucket) != Role::kNone;
  }

 private:
  std::optional<Principal> limited_to_;
};

// Returns true if a client must not be told that `bucket` is the name behind a Redis database or a port. The default
// names of the databases are no secret.
inline bool IsHiddenName(const Principal* principal, std::string_view bucket) {
  for (int number = 0; number < kRedisDatabases; ++number) {
    if (bucket == absl::StrCat("redis-", number)) return false;
  }
  return bucket != kAllBuckets && !BucketSight(/*has_rules=*/true, principal).Shows(bucket);
}

// Rewords the `verdict` about `need` for a client that has not named the bucket itself, but a database or a port.
inline absl::Status WithoutHiddenName(absl::Status verdict, const Principal* principal, const Need& need) {
  if (!absl::IsPermissionDenied(verdict) || principal == nullptr || !IsHiddenName(principal, need.bucket))
    return verdict;
  return absl::PermissionDeniedError(absl::StrCat(
      principal->name, " lacks the role ", AbslText(NameOf(need.role)), " in the bucket that ", AbslText(need.request),
      " would use, which this node's audit log names: give it in the access file of each node"));
}

}  // namespace henge
