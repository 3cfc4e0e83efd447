// The status of a node for operators, gathered from its shards. A plain value.
#pragma once

#include <map>
#include <vector>

#include "absl/status/status.h"
#include "coordinator/coordinator.h"
#include "coordinator/swaps/split_status.h"
#include "core/base/figures.h"
#include "membership/model/gossip/liveness.h"
#include "membership/upgrade/upgrade_driver.h"
#include "replica/antientropy/anti_entropy_options.h"
#include "replica/hints/hint_figures.h"
#include "replica/model/reap_wait.h"
#include "sequencer/model/cache/hot_keys.h"
#include "storage/records/store_engine.h"

namespace henge {

struct NodeFigures {
  FigureList figures;
  // Each list ascends by member.
  std::vector<PendingHints> hints;
  std::vector<PeerEntropy> peers;
  std::vector<PeerHealth> health;
  // The reasons why deleted records can't be erased yet, each with the number of partitions that this node leads.
  std::map<ReapWait, uint64_t> reaping_waits;
  std::vector<HotKey> hot_keys;  // among the requests of this node's clients; a key may be there for each shard

  // Of the node as a whole.
  DiskClass disk = DiskClass::kPlenty;
  absl::Status store_health;
  StoreId store_id;
  uint64_t owned_partitions = 0;
  LivenessPtr liveness;  // of this node's peers and itself
  absl::Status service;  // why it serves no clients (ServiceWatch)
  uint64_t recovering = 0;
  int64_t clock_ahead_ms = 0;    // of the clocks of most peers
  std::vector<BucketKeys> keys;  // that this node holds, by bucket
  UpgradeProgress upgrade;
  std::map<PartitionId, uint64_t> tablet_bytes;  // of the listed tablets that it owns
  std::optional<SplitStatus> split;
  std::vector<LargeSlot> large_slots;
};

// The keys of each bucket in this store, without those in the targets of a split and in former tablets (T58).
std::vector<BucketKeys> CountListedKeys(const StoreEngine& engine, const ClusterState& state, int64_t now_ms);
// Of the records that spread buckets have in a partition that is one of their tablets.
uint64_t BytesOfTablets(const StoreEngine& engine, const ClusterState& state, PartitionId partition);
// As NodeFigures::tablet_bytes. Empty tablets are left out.
std::map<PartitionId, uint64_t> MeasureTablets(const StoreEngine& engine, const Ring& ring, MemberId self);

// Adds one shard's figures and lists. Of one peer, differences add up; the oldest one, the oldest round, the longest
// time and the slowest latency count.
void AddTo(NodeFigures* sum, const NodeFigures& shard);
void AddTo(std::vector<PendingHints>* sum, const std::vector<PendingHints>& shard);

}  // namespace henge
