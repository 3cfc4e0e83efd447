#include "tools/cli/common/convergence.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace henge::cli {
namespace {

using std::chrono::milliseconds;

// Why two nodes may hold different records, or empty. With `waited`, they may differ in writes that are younger.
std::string MissingBetween(const ClusterState& state, const std::vector<MemberAnswer>& answers,
                           const MemberAnswer& answer, const EntropyPeerView& peer,
                           const std::optional<milliseconds>& waited) {
  if (EqualNow(answers, answer, peer)) return "";
  const bool settled =
      waited.has_value() && peer.settled_ms.has_value() && static_cast<int64_t>(*peer.settled_ms) < waited->count();
  if (settled) return "";
  const std::string pair = absl::StrCat(answer.member->name, " and ", state.NameOf(MemberId(peer.member)));
  if (peer.unreachable) return absl::StrCat(pair, " do not reach each other");
  if (peer.leaves_differing > 0) return absl::StrCat(pair, " differ in ", peer.leaves_differing, " segments");
  if (!peer.finished_ms.has_value()) return absl::StrCat(pair, " were never compared");
  return absl::StrCat(pair, " hold different records, perhaps of writes in progress");
}

}  // namespace

const MemberAnswer* AnswerOf(const std::vector<MemberAnswer>& answers, uint32_t member) {
  for (const MemberAnswer& answer : answers) {
    if (answer.member->id == MemberId(member)) return &answer;
  }
  return nullptr;
}

bool EqualNow(const std::vector<MemberAnswer>& answers, const MemberAnswer& answer, const EntropyPeerView& peer) {
  const MemberAnswer* other = AnswerOf(answers, peer.member);
  if (other == nullptr || !other->status.ok()) return false;
  return std::any_of(other->status->entropy.begin(), other->status->entropy.end(), [&](const EntropyPeerView& back) {
    return MemberId(back.member) == answer.member->id && back.hash == peer.hash;
  });
}

std::string FindDifference(const ClusterState& state, const std::vector<MemberAnswer>& answers,
                           const std::optional<milliseconds>& waited) {
  for (const MemberAnswer& answer : answers) {
    const std::string& name = answer.member->name;
    if (!answer.status.ok()) {
      return absl::StrCat(name, " is unreachable: ", std::string(answer.status.status().message()));
    }
    const NodeStatus& status = *answer.status;
    if (status.cluster != state.cluster.value()) return absl::StrCat(name, " answers for another cluster");
    // The figure also counts what the member copies for a move.
    const uint64_t recovering =
        std::max(status.recovering_partitions, status.figure("henge_aae_recovering_partitions"));
    if (recovering > 0) return absl::StrCat(name, " is recovering ", recovering, " partitions");
    for (const PendingHintsView& hint : status.hints) {
      if (hint.hints == 0) continue;
      return absl::StrCat(name, " keeps ", hint.hints, " hints for ", state.NameOf(MemberId(hint.target)));
    }
  }
  for (const MemberAnswer& answer : answers) {
    for (const EntropyPeerView& peer : answer.status->entropy) {
      std::string missing = MissingBetween(state, answers, answer, peer, waited);
      if (!missing.empty()) return missing;
    }
  }
  return "";
}

std::string FindObstacle(const ClusterState& state, const std::vector<MemberAnswer>& answers, milliseconds waited) {
  if (std::string difference = FindDifference(state, answers, waited); !difference.empty()) return difference;
  for (const MemberAnswer& answer : answers) {
    if (answer.member->status == MemberStatus::kRemoved || answer.status->not_ready.empty()) continue;
    return absl::StrCat(answer.member->name, " is not ready: ", answer.status->not_ready);
  }
  for (const MemberAnswer& answer : answers) {
    if (answer.status->figure("henge_cache_copying") > 0)
      return absl::StrCat(answer.member->name, " is copying the keys that its caches lack");
  }
  // If a member stopped now, the others could create no bucket, not even the first Redis database (P31).
  for (const MemberAnswer& answer : answers) {
    if (answers.size() == 1 || !answer.status.ok() || answer.status->state_version != 1) continue;
    return absl::StrCat(answer.member->name, " is still founding the cluster with the other members");
  }
  return "";
}

}  // namespace henge::cli
