#include "membership/topology/replica_change.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/limits.h"
#include "core/base/release_level.h"
#include "core/base/status_macros.h"
#include "core/model/ring/replica_count.h"

namespace henge {
namespace {

constexpr size_t kRefusingBucketsNamedMax = 5;

std::string CopiesInWords(size_t copies) { return absl::StrCat(copies, copies == 1 ? " copy" : " copies"); }

bool IsAnyToGetAnotherN(const ClusterState& state) {
  for (uint16_t p = 0; p < kPartitionCount; ++p) {
    if (ReplicasAfterMoves(state, PartitionId(p)) != state.WantedReplicas()) return true;
  }
  return false;
}

// Returns an error if there are too few members for the new number of replicas (N). A joining member can't own
// partitions yet. It counts when the operator requests the new N (`counts_joining`), but not when the moves are
// planned.
absl::Status CheckEnoughMembers(const ClusterState& state, bool counts_joining) {
  if (!ChangesReplicas(state) || !IsAnyToGetAnotherN(state)) return absl::OkStatus();
  std::vector<MemberId> able;
  std::vector<MemberId> leaving;
  std::vector<MemberId> joining;
  for (const Member& member : state.members) {
    const bool joins = member.status == MemberStatus::kJoining;
    if (member.MayOwn() || (joins && counts_joining)) {
      able.push_back(member.id);
    } else if (joins) {
      joining.push_back(member.id);
    } else if (member.status == MemberStatus::kLeaving) {
      leaving.push_back(member.id);
    }
  }
  const uint32_t wanted = state.WantedReplicas();
  if (able.size() >= wanted) return absl::OkStatus();
  std::string text =
      absl::StrCat(wanted, " copies of each key need ", wanted, " members, and only ", state.NamesOf(able),
                   " can hold one: add ", wanted - able.size(), " more ('henge cluster join' tells how), ");
  if (!joining.empty()) absl::StrAppend(&text, "wait until the others have reached ", state.NamesOf(joining), ", ");
  if (!leaving.empty()) {
    absl::StrAppend(&text, "keep a member that is to leave with 'henge cluster stay ", state.NameOf(leaving.front()),
                    "', ");
  }
  return absl::FailedPreconditionError(
      absl::StrCat(text, "or ask for fewer copies with 'henge cluster replicas ", able.size(), "'"));
}

absl::Status CheckQuorumsOfBuckets(const ClusterState& state, uint32_t replicas) {
  std::vector<std::string> found;
  std::string advice;
  for (const Bucket& bucket : state.buckets) {
    const bool by_read = bucket.read_quorum > replicas;
    const bool by_write = bucket.write_quorum > replicas;
    if (!by_read && !by_write) continue;
    found.push_back(
        absl::StrCat("bucket ", bucket.name, " has ", by_read ? absl::StrCat("r = ", bucket.read_quorum) : "",
                     by_read && by_write ? " and " : "", by_write ? absl::StrCat("w = ", bucket.write_quorum) : ""));
    if (advice.empty())
      advice = absl::StrCat(bucket.name, by_read ? " --read-quorum 0" : "", by_write ? " --write-quorum 0" : "");
  }
  if (found.empty()) return absl::OkStatus();
  if (const size_t all = found.size(); all > kRefusingBucketsNamedMax) {
    found.resize(kRefusingBucketsNamedMax);
    found.push_back(absl::StrCat("and so on for ", all - kRefusingBucketsNamedMax, " more"));
  }
  return absl::FailedPreconditionError(absl::StrCat(
      absl::StrJoin(found, ", "), ", which ", CopiesInWords(replicas),
      " can't meet. Nothing was changed: lower that first, for example to a majority with 'henge bucket set ", advice,
      "'"));
}

uint32_t QuorumAmong(uint32_t replicas, uint32_t named) {
  return named == 0 ? replicas / 2 + 1 : std::min(named, replicas);
}

bool QuorumsOverlap(const Bucket& bucket, uint32_t replicas) {
  return QuorumAmong(replicas, bucket.read_quorum) + QuorumAmong(replicas, bucket.write_quorum) > replicas;
}

}  // namespace

StateChange SetReplicas(uint32_t replicas) {
  return [replicas](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    if (replicas < 1 || replicas > static_cast<uint32_t>(kReplicasMax)) {
      return absl::InvalidArgumentError(
          absl::StrCat("a key can't have ", replicas, " copies: give a number from 1 to ", kReplicasMax));
    }
    if (state.version <= StateVersion(1)) {
      return absl::FailedPreconditionError(
          "the members have not all met yet since the cluster's first start: start them all, then try again");
    }
    HENGE_RETURN_IF_ERROR(CheckFeature("another number of copies", kLevelOfReplicaChanges, state.level));
    HENGE_RETURN_IF_ERROR(CheckQuorumsOfBuckets(state, replicas));
    ClusterState next = state;
    next.replicas_wanted = replicas;
    SettleReplicas(&next);
    HENGE_RETURN_IF_ERROR(CheckEnoughMembers(next, /*counts_joining=*/true));
    return next;
  };
}

absl::Status CheckMembersForReplicas(const ClusterState& state) {
  return CheckEnoughMembers(state, /*counts_joining=*/false);
}

std::vector<std::string> QuorumsThatStopOverlapping(const ClusterState& state) {
  const uint32_t before = LeastReplicas(state);
  const uint32_t wanted = state.WantedReplicas();
  std::vector<std::string> rules;
  for (const Bucket& bucket : state.buckets) {
    // A typed bucket needs no warning, because its sequencer uses a majority whatever the bucket's R and W are.
    if (bucket.typed || !QuorumsOverlap(bucket, before) || QuorumsOverlap(bucket, wanted)) continue;
    rules.push_back(absl::StrCat("bucket ", bucket.name, " would read ", QuorumAmong(wanted, bucket.read_quorum),
                                 " and write ", QuorumAmong(wanted, bucket.write_quorum), " of ", wanted,
                                 " copies, so a read could miss an acknowledged write: give it majorities with 'henge "
                                 "bucket set ",
                                 bucket.name, " --read-quorum 0 --write-quorum 0'"));
  }
  return rules;
}

}  // namespace henge
