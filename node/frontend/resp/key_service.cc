#include "node/frontend/resp/key_service.h"

#include <algorithm>
#include <chrono>
#include <span>

#include "core/base/status_macros.h"
#include "sequencer/model/swaps/swap_changes.h"

namespace henge {
namespace {

// After a request has been served, the node counts as able to serve for this long without further checks. NoteServed()
// renews this period only once half of it has passed.
constexpr Duration kServiceSignLife = std::chrono::milliseconds(500);

KeyReach ReachOfOwners(std::span<const MemberId> owners, const Bucket& bucket, const std::set<MemberId>& up) {
  const auto reached =
      static_cast<size_t>(std::ranges::count_if(owners, [&](MemberId one) { return up.contains(one); }));
  const size_t majority = owners.size() / 2 + 1;
  if (reached >= majority) return KeyReach::kMajority;
  if (reached == 0 || !bucket.typed || bucket.mode == BucketMode::kStrict) return KeyReach::kNone;
  return up.size() >= (bucket.write_quorum == 0 ? majority : bucket.write_quorum) ? KeyReach::kAlone : KeyReach::kNone;
}

KeyReach ReachOfBucket(const Ring& ring, const Bucket& bucket, const std::set<MemberId>& up) {
  KeyReach best = KeyReach::kNone;
  for (size_t i = 0; i < bucket.tablets.size() && best != KeyReach::kMajority; ++i) {
    best = std::max(best, ReachOfOwners(ring.Owners(bucket.tablets[i].partition), bucket, up));
  }
  return best;
}

bool HasPausedDatabase(const ClusterState& state) {
  return std::ranges::any_of(
      state.buckets, [&state](const Bucket& one) { return one.redis_db.has_value() && IsPaused(state, one.id); });
}

// Returns an error if a database is paused for a split, flush or conversion, and this node reaches no majority of the
// members that vote on the cluster state. Only a change of that state ends the pause.
absl::Status CheckPauseCanEnd(const ClusterState& state, const std::set<MemberId>& up) {
  if (!HasPausedDatabase(state)) return absl::OkStatus();
  const std::vector<MemberId> voters = state.Voters();
  const auto reached = std::ranges::count_if(voters, [&up](MemberId one) { return up.contains(one); });
  if (2 * reached > std::ssize(voters)) return absl::OkStatus();
  return absl::UnavailableError(
      "a database is paused for a split, flush or conversion, and this node reaches too few others to end the pause: "
      "ask another node");
}

}  // namespace

KeyReach ReachOfDatabases(const Ring& ring, const std::set<MemberId>& up) {
  const ClusterState& state = ring.state();
  KeyReach best = KeyReach::kNone;
  bool has_database = false;
  for (const Bucket& bucket : state.buckets) {
    if (!bucket.redis_db.has_value()) continue;
    has_database = true;
    best = std::max(best, ReachOfBucket(ring, bucket, up));
  }
  // Without a database, the first command has to create one, which needs a majority of the members.
  return !has_database && 2 * up.size() > state.members.size() ? KeyReach::kMajority : best;
}

absl::Status KeyService::Check() {
  HENGE_RETURN_IF_ERROR(node_.door().Check());
  if (WasServingLately()) return absl::OkStatus();
  RingPtr ring = node_.ring();
  const LivenessPtr liveness = node_.gossip().liveness();
  std::set<MemberId> up = {node_.self()};
  for (const Member& member : ring->state().members) {
    if (member.id == node_.self() || liveness->Of(member.id) == Liveness::kDead) continue;
    if (signs_.connected(member.id)) up.insert(member.id);
  }
  if (ring != ring_ || up != up_) {
    reach_ = ReachOfDatabases(*ring, up);
    ring_ = std::move(ring);
    up_ = std::move(up);
  }
  if (reach_ == KeyReach::kNone) {
    return absl::UnavailableError("this node reaches too few others to serve a key: start them, or ask another node");
  }
  HENGE_RETURN_IF_ERROR(CheckPauseCanEnd(ring_->state(), up_));
  // A reachable majority is not enough, because its members may still lack their data or a working disk.
  if (reach_ == KeyReach::kMajority) HENGE_RETURN_IF_ERROR(signs_.service());
  NoteServed(clock_.Now());
  return absl::OkStatus();
}

// All threads of the port share good_until_, so it is written rarely to avoid contention.
void KeyService::NoteServed(MonotonicTime now) {
  if (good_until_.load(std::memory_order_relaxed) > now + kServiceSignLife / 2) return;
  // While a split, flush or conversion has paused part of a database, a reply doesn't show that the node can serve the
  // paused keys. It may come from a tablet that is not paused.
  if (HasPausedDatabase(node_.ring()->state())) return;
  good_until_.store(now + kServiceSignLife, std::memory_order_relaxed);
}

}  // namespace henge
