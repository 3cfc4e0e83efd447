#include "core/model/ring/replica_count.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"

namespace henge {
namespace {

struct ReplicaBounds {
  uint32_t least = 0;
  uint32_t most = 0;
};

// Returns the least and the greatest replication factor N of any list of owners, including the second list that a
// moving partition has. A staged change of N doesn't count.
ReplicaBounds BoundsOfLists(const ClusterState& state) {
  ReplicaBounds bounds{state.replicas, state.replicas};
  if (!state.partition_replicas.empty()) {
    const auto [least, most] = std::ranges::minmax(state.partition_replicas);
    bounds = {least, most};
  }
  for (const auto& [partition, move] : state.moves) {
    if (move.replicas != 0) bounds = {std::min(bounds.least, move.replicas), std::max(bounds.most, move.replicas)};
  }
  return bounds;
}

bool AllOwnersHave(const ClusterState& state, uint32_t replicas) {
  return std::ranges::all_of(state.partition_replicas, [replicas](uint8_t one) { return one == replicas; });
}

void ListReplicasOfPartitions(ClusterState* state) {
  if (!state->partition_replicas.empty()) return;
  state->partition_replicas.assign(kPartitionCount, static_cast<uint8_t>(state->replicas));
}

}  // namespace

bool ChangesReplicas(const ClusterState& state) {
  return state.replicas_wanted != 0 || !state.partition_replicas.empty() ||
         std::ranges::any_of(state.moves, [](const auto& one) { return one.second.replicas != 0; });
}

uint32_t LeastReplicas(const ClusterState& state) {
  return std::min(BoundsOfLists(state).least, state.WantedReplicas());
}

uint32_t ReplicasAfterMoves(const ClusterState& state, PartitionId partition) {
  const auto move = state.moves.find(partition);
  const bool gets_another =
      move != state.moves.end() && move->second.step < MoveStep::kSwitched && move->second.replicas != 0;
  return gets_another ? move->second.replicas : state.ReplicasOf(partition);
}

std::map<uint32_t, uint32_t> CountByReplicas(const ClusterState& state) {
  if (state.partition_replicas.empty()) return {{state.replicas, uint32_t{kPartitionCount}}};
  std::map<uint32_t, uint32_t> partitions;
  for (const uint8_t replicas : state.partition_replicas) ++partitions[replicas];
  return partitions;
}

std::string ReplicasText(const std::map<uint32_t, uint32_t>& partitions_by_replicas) {
  std::string text;
  for (const auto& [replicas, partitions] : partitions_by_replicas) {
    if (text.empty()) {
      text = absl::StrCat(partitions, partitions == 1 ? " partition has " : " partitions have ", replicas,
                          replicas == 1 ? " copy" : " copies");
    } else {
      absl::StrAppend(&text, ", ", partitions, partitions == 1 ? " has " : " have ", replicas);
    }
  }
  return text;
}

void SetReplicasOf(ClusterState* state, PartitionId partition, uint32_t replicas) {
  if (state->ReplicasOf(partition) == replicas) return;
  ListReplicasOfPartitions(state);
  state->partition_replicas[partition.value()] = static_cast<uint8_t>(replicas);
}

void SettleReplicas(ClusterState* state) {
  if (!ChangesReplicas(*state)) return;
  const uint32_t wanted = state->WantedReplicas();
  ListReplicasOfPartitions(state);
  state->replicas = BoundsOfLists(*state).most;
  state->replicas_wanted = wanted == state->replicas ? 0 : wanted;
  if (AllOwnersHave(*state, state->replicas)) state->partition_replicas.clear();
}

bool HasSoundReplicas(const ClusterState& state) {
  const ReplicaBounds bounds = BoundsOfLists(state);
  if (bounds.least == 0 || bounds.most != state.replicas || state.replicas_wanted == state.replicas) return false;
  if (!state.partition_replicas.empty() && AllOwnersHave(state, state.replicas)) return false;
  for (size_t p = 0; p < state.owners.size(); ++p) {
    if (state.owners[p].size() > state.ReplicasOf(PartitionId(static_cast<uint16_t>(p)))) return false;
  }
  return std::ranges::all_of(state.moves, [&state](const auto& one) {
    const PartitionMove& move = one.second;
    const uint32_t of_owners = state.ReplicasOf(one.first);
    return move.replicas != of_owners && move.others.size() <= (move.replicas != 0 ? move.replicas : of_owners);
  });
}

ClusterState WithoutReplicaChanges(ClusterState state) {
  state.replicas_wanted = 0;
  state.partition_replicas.clear();
  for (auto& [partition, move] : state.moves) move.replicas = 0;
  return state;
}

}  // namespace henge
