// The report of this node on its part in the moves of partitions.
#include <algorithm>

#include "node/shards/node.h"

namespace henge {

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
  report.space.together = MeasureTablets(environment_.engine, *now, self());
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
