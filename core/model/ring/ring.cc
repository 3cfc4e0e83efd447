#include "core/model/ring/ring.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/container/inlined_vector.h"

namespace henge {
namespace {

// A search for fallbacks ends after so many lists without a new member. One that owns nothing is in none of them.
constexpr int kFruitlessMax = 64;

// For each list the index of the next one that differs, wrapping around; its own index if none does.
std::vector<uint16_t> NextLists(const std::vector<PreferenceList>& lists) {
  const size_t count = lists.size();
  std::vector<uint16_t> next(count);
  // The lists before `first` equal list 0, and so follow the last one if that equals them, too.
  size_t first = 1;
  while (first < count && lists[first] == lists[0]) ++first;
  if (first >= count) {
    for (size_t i = 0; i < count; ++i) next[i] = static_cast<uint16_t>(i);
    return next;
  }
  size_t after = lists[count - 1] == lists[0] ? first : 0;
  next[count - 1] = static_cast<uint16_t>(after);
  for (size_t i = count - 1; i-- > 0;) {
    if (lists[i] != lists[i + 1]) after = i + 1;
    next[i] = static_cast<uint16_t>(after);
  }
  return next;
}

// Ring::run_start_
std::vector<uint16_t> RunStarts(const ClusterState& state) {
  std::vector<uint16_t> starts(state.owners.size());
  for (size_t i = 1; i < starts.size(); ++i) {
    const bool same =
        i < state.epochs.size() && state.epochs[i] == state.epochs[i - 1] && state.owners[i] == state.owners[i - 1];
    starts[i] = same ? starts[i - 1] : static_cast<uint16_t>(i);
  }
  return starts;
}

// Ring::moves_
std::vector<const PartitionMove*> MovesByPartition(const ClusterState& state) {
  std::vector<const PartitionMove*> moves;
  if (state.moves.empty()) return moves;
  moves.resize(state.owners.size());
  for (const auto& [partition, move] : state.moves) {
    if (partition.value() < moves.size()) moves[partition.value()] = &move;
  }
  return moves;
}

}  // namespace

Ring::Ring(ClusterState state)
    : state_(std::move(state)),
      digest_(state_.Digest()),
      next_list_(NextLists(state_.owners)),
      run_start_(RunStarts(state_)),
      moves_(MovesByPartition(state_)) {}

Ring::Ring(ClusterState state, uint64_t digest)
    : state_(std::move(state)),
      digest_(digest),
      next_list_(NextLists(state_.owners)),
      run_start_(RunStarts(state_)),
      moves_(MovesByPartition(state_)) {}

std::span<const MemberId> Ring::Owners(PartitionId partition) const {
  if (partition.value() >= state_.owners.size()) return {};
  return state_.owners[run_start_[partition.value()]];
}

bool Ring::IsOwner(PartitionId partition, MemberId member) const {
  const std::span<const MemberId> owners = Owners(partition);
  return std::find(owners.begin(), owners.end(), member) != owners.end();
}

const PartitionMove* Ring::MoveOf(PartitionId partition) const {
  return partition.value() < moves_.size() ? moves_[partition.value()] : nullptr;
}

std::span<const MemberId> Ring::Others(PartitionId partition) const {
  const PartitionMove* move = MoveOf(partition);
  return move != nullptr && move->BothHold() ? std::span(move->others) : std::span<const MemberId>();
}

bool Ring::Holds(PartitionId partition, MemberId member) const {
  if (IsOwner(partition, member)) return true;
  const std::span<const MemberId> others = Others(partition);
  return std::find(others.begin(), others.end(), member) != others.end();
}

bool Ring::Gathers(PartitionId partition, MemberId member) const {
  const PartitionMove* move = MoveOf(partition);
  return move != nullptr && move->Gathers(state_.ReplicasOf(partition)) && IsOwner(partition, member) &&
         std::find(move->others.begin(), move->others.end(), member) != move->others.end();
}

int Ring::QuorumOfRound(PartitionId partition, int needed) const {
  const PartitionMove* move = MoveOf(partition);
  if (move == nullptr || move->step != MoveStep::kSwitched) return needed;
  const int owners = static_cast<int>(Owners(partition).size());
  const int former = static_cast<int>(move->others.size());
  if (owners == former) return needed;
  return owners > former && needed > former / 2 ? std::max(needed, owners / 2 + 1) : std::min(needed, owners);
}

LayoutEpoch Ring::Epoch(PartitionId partition) const {
  if (partition.value() >= std::min(state_.epochs.size(), run_start_.size())) return LayoutEpoch(0);
  return state_.epochs[run_start_[partition.value()]];
}

ConflictPolicy Ring::ConflictOf(BucketId bucket) const {
  const Bucket* found = state_.FindBucket(bucket);
  if (found != nullptr) return found->conflict;
  return bucket == kPromiseBucket ? ConflictPolicy::kNone : ConflictPolicy::kSiblings;
}

std::vector<MemberId> Ring::Fallbacks(PartitionId partition) const {
  const std::span<const MemberId> owners = Owners(partition);
  if (owners.empty()) return {};
  absl::flat_hash_set<MemberId> seen(owners.begin(), owners.end());
  const std::span<const MemberId> others = Others(partition);
  seen.insert(others.begin(), others.end());
  for (const Member& member : state_.members) {
    if (member.status == MemberStatus::kRemoved || member.status == MemberStatus::kJoining) seen.insert(member.id);
  }
  std::vector<MemberId> fallbacks;
  const size_t wanted = state_.members.size() - std::min(state_.members.size(), seen.size());
  fallbacks.reserve(wanted);
  // The owners of the following arcs, until all members are found or no new one comes. The rest follows by id.
  const uint16_t start = partition.value();
  size_t walked = 0;
  int fruitless = 0;
  for (uint16_t at = next_list_[start]; fallbacks.size() < wanted && fruitless < kFruitlessMax; at = next_list_[at]) {
    ++fruitless;
    for (MemberId member : state_.owners[at]) {
      if (!seen.insert(member).second) continue;
      fallbacks.push_back(member);
      fruitless = 0;
    }
    const uint16_t next = next_list_[at];
    walked += static_cast<size_t>(next > at ? next - at : next + state_.owners.size() - at);
    if (next == at || walked > state_.owners.size()) break;
  }
  for (const Member& member : state_.members) {
    if (seen.insert(member.id).second) fallbacks.push_back(member.id);
  }
  absl::InlinedVector<std::string_view, 4> owner_zones;
  for (MemberId owner : owners) {
    const Member* member = state_.FindMember(owner);
    if (member != nullptr && !member->zone.empty()) owner_zones.push_back(member->zone);
  }
  std::stable_partition(fallbacks.begin(), fallbacks.end(), [&](MemberId id) {
    const Member* member = state_.FindMember(id);
    return member == nullptr || std::find(owner_zones.begin(), owner_zones.end(), member->zone) == owner_zones.end();
  });
  return fallbacks;
}

}  // namespace henge
