#include "membership/topology/replica_change.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/limits.h"
#include "core/base/release_level.h"
#include "core/base/status_macros.h"
#include "core/model/ring/replica_count.h"
#include "membership/model/quorum_overlap.h"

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

uint32_t MostCopiesIn(const Assignment& owners) {
  size_t most = 0;
  for (const PreferenceList& list : owners) most = std::max(most, list.size());
  return static_cast<uint32_t>(most);
}

// `before` and `after` are the most copies that a key has.
void JudgeQuorums(const ClusterState& state, uint32_t before, uint32_t after, TopologyPlan* plan) {
  const uint32_t least = LeastReplicas(state);
  for (const Bucket& bucket : state.buckets) {
    const Quorums quorums = Quorums::Of(bucket);
    const bool by_replicas = quorums.Overlap(least) && !quorums.Overlap(plan->replicas);
    // A cluster with fewer members than its N gets further copies by a join.
    const bool by_growth = quorums.Overlap(before) && !quorums.Overlap(after);
    if (!by_replicas && !by_growth) continue;
    // The operator has chosen these quorums for this N. So only a strict bucket holds up the growth, and none holds up
    // the copies that a lost member had.
    const bool breaks = by_replicas || (bucket.mode == BucketMode::kStrict && !state.copies_lost);
    (breaks ? plan->broken_rules : plan->unkept_rules)
        .push_back(absl::StrCat("bucket ", bucket.name, " would ",
                                quorums.GapText(by_replicas ? plan->replicas : after), ": ",
                                AdviceOnQuorums(bucket.name)));
  }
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

void JudgeCopies(const ClusterState& state, TopologyPlan* plan) {
  const uint32_t before = MostCopiesIn(state.owners);
  JudgeQuorums(state, before, MostCopiesIn(plan->owners), plan);
  if (before <= plan->replicas) return;
  if (plan->replicas == 1) {
    plan->unkept_rules.emplace_back(
        "each key would have only one copy, so it can't be read while its member is down, and is lost with that "
        "member's disk: keep more with 'henge cluster replicas', or take a backup first");
  } else if (plan->replicas == 2) {
    plan->unkept_rules.emplace_back(
        "each key would have only two copies, and a majority needs both: while one member is down, strict and "
        "linearizable requests for its keys fail");
  }
}

}  // namespace henge
