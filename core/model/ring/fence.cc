#include "core/model/ring/fence.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "core/model/ring/stored_key.h"

namespace henge {
namespace {

// Begins what a member hears that has left or was given up. Other releases know it by that.
constexpr char kFormerMember[] = "member ";
// Begins what a survivor of a recovery hears that has the state from before.
constexpr char kRecoveredUnder[] = "the cluster was recovered under the id ";
// Is part of what a member hears from a peer whose state is from before it joined.
constexpr char kNotKnownYet[] = " is not known here yet";

// The command by which the others end the membership of `lost`, whose store no longer votes.
std::string CommandToRemove(const ClusterState& state, const Member& lost) {
  const std::vector<MemberId> voters = state.Voters();
  const auto others = std::count_if(voters.begin(), voters.end(), [&lost](MemberId id) { return id != lost.id; });
  const bool may_decide = 2 * static_cast<size_t>(others) > voters.size();
  return may_decide ? absl::StrCat("henge cluster remove ", lost.name, " --force") : "henge cluster recover --force";
}

}  // namespace

absl::Status CheckEpoch(const Ring& ring, PartitionId partition, LayoutEpoch epoch) {
  if (partition.value() >= kPartitionCount) {
    return absl::InvalidArgumentError(absl::StrCat("there is no partition ", partition.value()));
  }
  if (epoch == ring.Epoch(partition)) return absl::OkStatus();
  const PartitionMove* move = ring.MoveOf(partition);
  if (move != nullptr && move->Serves(epoch)) return absl::OkStatus();
  return absl::AbortedError(absl::StrCat("stale layout epoch: the request has ", epoch.value(), ", partition ",
                                         partition.value(), " is at ", ring.Epoch(partition).value()));
}

absl::Status CheckKeyIn(BucketId bucket, std::string_view key) {
  if (IsPageBucket(bucket) && !key.empty() && key.size() <= kRecordKeyBytesMax) return absl::OkStatus();
  return CheckStoredKey(key);
}

absl::Status CheckRecordKey(const Ring& ring, const RecordKey& key) {
  HENGE_RETURN_IF_ERROR(CheckKeyIn(key.bucket, key.key));
  if (ring.state().HasRecordsOf(key.bucket)) {
    if (!ring.state().IsDropped(key.bucket, key.partition)) return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat("the bucket has no tablet in partition ", key.partition.value(), " any more"));
  }
  const uint64_t version = ring.version().value();
  // P34: an unknown id below the next one was dropped forever; a higher one belongs to a state yet to come here.
  if (ring.state().IsDropped(key.bucket)) {
    return absl::FailedPreconditionError(absl::StrCat("the bucket with the id ", key.bucket.value(),
                                                      " was dropped as of cluster state version ", version));
  }
  return absl::AbortedError(absl::StrCat("cluster state version ", version, " has no bucket with the id ",
                                         key.bucket.value(), " yet: this node must catch up first"));
}

absl::Status CheckPeerCluster(const ClusterState& state, ClusterId theirs, MemberId from, StateVersion version) {
  const Member* member = state.FindMember(from);
  if (theirs == state.cluster) {
    if (member != nullptr) return absl::OkStatus();
    if (from <= state.removed_max) {
      return absl::PermissionDeniedError(
          absl::StrCat(kFormerMember, from.value(),
                       " has left this cluster, and never comes back as this member: start it "
                       "with an empty data directory, as a new one (join)"));
    }
    if (version > state.version) {
      return absl::UnavailableError(absl::StrCat("member ", from.value(), kNotKnownYet, ": this node has version ",
                                                 state.version.value(), " of the cluster state, and learns ",
                                                 version.value(), " soon"));
    }
    return absl::FailedPreconditionError(
        absl::StrCat("member ", from.value(),
                     " is not in this cluster: it was removed, or its initial cluster is not that of the others"));
  }
  const std::string id = absl::StrCat(absl::Hex(state.cluster.value(), absl::kZeroPad16));
  if (!state.HasFormer(theirs)) {
    return absl::FailedPreconditionError(
        "this node belongs to another cluster: the initial cluster, the token and the number of replicas must be the "
        "same on all members");
  }
  if (member != nullptr) {
    return absl::FailedPreconditionError(absl::StrCat(
        kRecoveredUnder, id, ", with ", member->name,
        ", which still has the old one: it takes over the new id by itself if it has accepted that. If its disk was "
        "replaced since, run '",
        CommandToRemove(state, *member),
        "' on another member. Then start it with join and an empty data directory, as a new member"));
  }
  return absl::PermissionDeniedError(
      absl::StrCat(kFormerMember, from.value(), " was given up: an operator has recovered the cluster under the id ",
                   id, " without it. Its data directory is left as it is; it never comes back as this member"));
}

bool IsFormerMember(const ClusterState& state, ClusterId theirs, MemberId from) {
  return theirs == state.cluster && from != MemberId() && from <= state.removed_max &&
         state.FindMember(from) == nullptr;
}

bool SaysGivenUp(const absl::Status& refusal) {
  return absl::IsPermissionDenied(refusal) && absl::StartsWith(refusal.message(), kFormerMember);
}

bool SaysNotKnownYet(const absl::Status& refusal) {
  return absl::IsUnavailable(refusal) && absl::StrContains(refusal.message(), kNotKnownYet);
}

bool ShutsOut(const absl::Status& refusal) {
  const bool outdated = absl::IsFailedPrecondition(refusal) && absl::StartsWith(refusal.message(), kRecoveredUnder);
  return outdated || SaysGivenUp(refusal);
}

}  // namespace henge
