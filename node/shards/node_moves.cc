// The report of this node on its part in the moves of partitions.
#include <algorithm>

#include "core/model/tablets/large_partitions.h"
#include "node/shards/node.h"

namespace henge {
namespace {

// A plan takes a partition for one of average size unless it has this much, and so many times the average.
constexpr uint64_t kToldPartitionBytesMin = uint64_t{64} << 10;
constexpr uint64_t kToldTimesAverage = 4;
constexpr size_t kToldPartitionsMax = 1024;

// Returns MemberSpace::together: the sizes of the partitions that a plan must not take for average ones.
std::map<PartitionId, uint64_t> MeasureForPlans(const StoreEngine& engine, const Ring& ring, MemberId self,
                                                uint64_t data_bytes) {
  std::map<PartitionId, uint64_t> told = MeasureTablets(engine, ring, self);
  if (data_bytes < kToldPartitionBytesMin) return told;
  for (auto& [partition, bytes] : told) bytes = std::max(bytes, engine.EstimateBytes(partition));
  const OwnedSizes others = OwnedSizes::Of(ring, self, [&engine, &told](PartitionId partition) {
    const uint64_t bytes = engine.EstimateBytes(partition);
    return bytes == 0 || told.contains(partition) ? 0 : bytes;
  });
  told.merge(
      others.Largest(std::max(kToldPartitionBytesMin, kToldTimesAverage * others.Average()), kToldPartitionsMax));
  if (told.empty() || !ring.state().moves.empty()) return told;
  // A plan divides what `told` leaves of `data_bytes` among the other partitions. Those sizes are from before
  // compression, and may leave too little. The others are then told as well, but only while a plan can be made.
  uint64_t told_bytes = 0;
  uint64_t rest_bytes = 0;
  for (const auto& [partition, bytes] : told) told_bytes += bytes;
  for (const OwnedSizes::One& one : others.used()) rest_bytes += told.contains(one.partition) ? 0 : one.bytes;
  if (rest_bytes == 0 || told_bytes + rest_bytes <= data_bytes) return told;
  const double on_disk = std::min(1.0, static_cast<double>(data_bytes) / static_cast<double>(rest_bytes));
  for (const OwnedSizes::One& one : others.used()) {
    told.emplace(one.partition, static_cast<uint64_t>(static_cast<double>(one.bytes) * on_disk));
  }
  return told;
}

}  // namespace

MoveReport Node::ReportOnMoves() {
  MoveReport report{.settled = *std::min_element(settled_.begin(), settled_.end())};
  for (PartitionId partition : recovery_note_->unsure()) report.partial.set(partition.value());
  const RingPtr now = ring();
  // The table of a move that has turned back may still be on its way. This is asked before the roots.
  const bool ingests = environment_.engine.IsIngesting();
  for (const auto& [partition, move] : now->state().moves) {
    const bool may_come = ingests && IsListed(move.others, self());
    const bool left = !now->Holds(partition, self()) && (may_come || environment_.engine.ReadRoot(partition) != 0);
    report.left.set(partition.value(), left);
    if (!now->Gathers(partition, self())) continue;
    const auto gathered = gathered_.find(partition);
    if (gathered == gathered_.end() || gathered->second != now->Epoch(partition)) report.partial.set(partition.value());
  }
  const Member* member = now->state().FindMember(self());
  report.keeps = member != nullptr && !member->MayOwn() && KeepsSomething(*now);
  const DiskClass disk = environment_.engine.disk_class();
  report.full = disk != DiskClass::kPlenty;
  const StoreFigures store = environment_.engine.figures();
  const uint64_t free_bytes = store.free_bytes;
  report.space = {store.data_bytes, free_bytes - std::min(free_bytes, options_.free_bytes_kept)};
  report.copied = CountCopied(*now);
  if (recovery_note_->size() > 0) AskForCopied();
  report.takes_nothing = disk == DiskClass::kFull;
  report.space.together = MeasureForPlans(environment_.engine, *now, self(), store.data_bytes);
  return report;
}

bool Node::KeepsSomething(const Ring& ring) {
  const bool empty = std::all_of(kept_.begin(), kept_.end(), [](const auto& kept) { return kept == false; });
  CountKept();
  if (!empty) return true;
  for (int p = 0; p < kPartitionCount; ++p) {
    const PartitionId partition(static_cast<uint16_t>(p));
    if (!ring.Holds(partition, self()) && environment_.engine.ReadRoot(partition) != 0) return true;
  }
  return false;
}

// For the next report.
void Node::CountKept() {
  for (int i = 0; i < shard_count(); ++i) {
    executor(i).Post([this, i] {
      control().Post([this, i, kept = shards_[i]->KeepsHints(), version = shards_[i]->state_version()] {
        if (version == ring()->version()) kept_[i] = kept;
      });
    });
  }
}

// The copies that this node makes for moves, and that have all records of a former owner.
uint32_t Node::CountCopied(const Ring& ring) const {
  uint32_t count = 0;
  for (const auto& [partition, move] : ring.state().moves) {
    if (!copied_[partition.value()] || move.step >= MoveStep::kSwitched) continue;
    count += ring.Holds(partition, self()) && !ring.IsOwner(partition, self()) ? 1 : 0;
  }
  return count;
}

// For the next report.
void Node::AskForCopied() {
  for (int i = 0; i < shard_count(); ++i) {
    executor(i).Post([this, i] {
      control().Post([this, copied = shards_[i]->recovery().CopiedPartitions()] { NoteCopied(copied); });
    });
  }
}

void Node::NoteCopied(const std::vector<PartitionId>& partitions) {
  for (PartitionId partition : partitions) copied_.set(partition.value());
}

}  // namespace henge
