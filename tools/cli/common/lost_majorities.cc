#include "tools/cli/common/lost_majorities.h"

#include <algorithm>
#include <span>
#include <utility>

#include "henge/admin.h"
#include "tools/cli/common/cluster_view.h"

namespace henge::cli {

void LostMajorities::Poll() {
  if (ring_.has_value()) return;
  absl::StatusOr<Ring> ring = FetchRing(context_);
  if (!ring.ok()) return;
  for (const MemberAnswer& answer : AskMembers(ring->state(), context_.ForAdmin())) {
    if (answer.is_alive()) answering_.insert(answer.member->id);
  }
  // If no member has answered, the fault may be this machine's, so nothing follows for the keys.
  if (!answering_.empty()) ring_.emplace(*std::move(ring));
}

bool LostMajorities::Has(const std::string& key) const {
  const Bucket* const bucket = ring_.has_value() ? ring_->state().FindBucket(context_.flags().bucket) : nullptr;
  if (bucket == nullptr) return false;
  const std::span<const MemberId> owners = ring_->Owners(bucket->tablets.PartitionOfKey(key));
  const auto answers = [this](MemberId owner) { return answering_.contains(owner); };
  return 2 * std::ranges::count_if(owners, answers) <= std::ssize(owners);
}

}  // namespace henge::cli
