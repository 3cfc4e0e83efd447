#include "node/shards/node_figures.h"

#include <algorithm>
#include <optional>

namespace henge {
namespace {

using OfPartition = DifferencesOf::OfPartition;

// Shards have no partition in common.
void MergePartitions(const std::vector<OfPartition>& from, std::vector<OfPartition>* to) {
  const auto middle = static_cast<ptrdiff_t>(to->size());
  to->insert(to->end(), from.begin(), from.end());
  std::inplace_merge(to->begin(), to->begin() + middle, to->end(),
                     [](const OfPartition& a, const OfPartition& b) { return a.partition < b.partition; });
}

// The entry of `from`'s member; null if there was none, so that `from` became it.
template <class T>
T* FindOrInsert(std::vector<T>* sum, const T& from, MemberId T::*member) {
  const auto at = std::lower_bound(sum->begin(), sum->end(), from.*member,
                                   [member](const T& entry, MemberId id) { return entry.*member < id; });
  if (at != sum->end() && (*at).*member == from.*member) return &*at;
  sum->insert(at, from);
  return nullptr;
}

// The node has done a thing once all its shards have done it.
std::optional<Duration> LongerAgo(const std::optional<Duration>& a, const std::optional<Duration>& b) {
  if (!a.has_value() || !b.has_value()) return std::nullopt;
  return std::max(*a, *b);
}

void AddPeer(std::vector<PeerEntropy>* sum, const PeerEntropy& from) {
  PeerEntropy* to = FindOrInsert(sum, from, &PeerEntropy::peer);
  if (to == nullptr) return;
  // Of a shard without differences there is no age; of one whose bound is unknown the sum knows none either.
  if (from.leaves_differing > 0) {
    const bool known = from.oldest_max.has_value() && (to->leaves_differing == 0 || to->oldest_max.has_value());
    to->oldest_min = std::max(to->oldest_min.value_or(*from.oldest_min), *from.oldest_min);
    to->oldest_max =
        known ? std::optional(std::max(to->oldest_max.value_or(*from.oldest_max), *from.oldest_max)) : std::nullopt;
  }
  to->leaves_differing += from.leaves_differing;
  MergePartitions(from.partitions, &to->partitions);
  if (!from.convergence.has_value()) {
    to->convergence.reset();
  } else if (to->convergence.has_value()) {
    to->convergence = std::max(*to->convergence, *from.convergence);
  }
  to->finished = LongerAgo(to->finished, from.finished);
  to->settled = LongerAgo(to->settled, from.settled);
  to->unreachable |= from.unreachable;
  to->hash ^= from.hash;
}

}  // namespace

void AddTo(std::vector<PendingHints>* sum, const std::vector<PendingHints>& shard) {
  for (const PendingHints& from : shard) {
    PendingHints* to = FindOrInsert(sum, from, &PendingHints::target);
    if (to == nullptr) continue;
    to->hints += from.hints;
    to->bytes += from.bytes;
    to->oldest_ms = std::min(to->oldest_ms, from.oldest_ms);
    to->awaited = std::max(to->awaited, from.awaited);
  }
}

void AddTo(NodeFigures* sum, const NodeFigures& shard) {
  for (const auto& [wait, partitions] : shard.reaping_waits) sum->reaping_waits[wait] += partitions;
  sum->figures.Add(shard.figures);
  AddTo(&sum->hints, shard.hints);
  sum->hot_keys.insert(sum->hot_keys.end(), shard.hot_keys.begin(), shard.hot_keys.end());
  for (const PeerEntropy& from : shard.peers) AddPeer(&sum->peers, from);
  for (const PeerHealth& from : shard.health) {
    PeerHealth* to = FindOrInsert(&sum->health, from, &PeerHealth::peer);
    if (to == nullptr) continue;
    to->disqualified |= from.disqualified;
    to->latency_p95 = std::max(to->latency_p95, from.latency_p95);
    to->write_latency_p95 = std::max(to->write_latency_p95, from.write_latency_p95);
  }
}

std::vector<BucketKeys> CountListedKeys(const StoreEngine& engine, const ClusterState& state, int64_t now_ms) {
  std::vector<BucketKeys> all = engine.CountKeys(now_ms);
  for (BucketKeys& keys : all) {
    const Bucket* const bucket = state.FindBucket(keys.bucket);
    if (bucket == nullptr || (bucket->tablets.split() == nullptr && bucket->tablets.former().empty())) continue;
    keys = {.bucket = bucket->id};
    for (const Tablet& tablet : bucket->tablets.listed()) {
      const BucketKeys part = engine.CountKeysIn(bucket->id, tablet.partition, now_ms);
      keys.records += part.records;
      keys.live += part.live;
      keys.expiring.Add(part.expiring);
      keys.estimated = keys.estimated || part.estimated;
    }
  }
  return all;
}

uint64_t BytesOfTablets(const StoreEngine& engine, const ClusterState& state, PartitionId partition) {
  uint64_t bytes = 0;
  for (const Bucket& bucket : state.buckets) {
    if (!bucket.tablets.is_ranged() || !bucket.tablets.Uses(partition)) continue;
    for (const BucketId id : {bucket.id, PageBucketOf(bucket.id)})
      bytes += engine.CountKeysIn(id, partition, /*now_ms=*/0).bytes;
  }
  return bytes;
}

std::map<PartitionId, uint64_t> MeasureTablets(const StoreEngine& engine, const Ring& ring, MemberId self) {
  std::map<PartitionId, uint64_t> sizes;
  for (const Bucket& bucket : ring.state().buckets) {
    for (const Tablet& tablet : bucket.tablets.listed()) {
      const PartitionId partition = tablet.partition;
      if (!ring.IsOwner(partition, self) || sizes.contains(partition)) continue;
      sizes[partition] = bucket.tablets.is_ranged() ? BytesOfTablets(engine, ring.state(), partition)
                                                    : engine.EstimateBytes(partition);
    }
  }
  std::erase_if(sizes, [](const auto& one) { return one.second == 0; });
  return sizes;
}

}  // namespace henge
