#include "core/model/trees/recovery.h"

#include <algorithm>

namespace henge {

void Recovery::Lost(PartitionId partition, RecoveryCause cause) {
  unconfirmed_.erase(partition);
  recovering_[partition] = {.noted = ++losses_, .heard = {}};
  if (cause == RecoveryCause::kMissingData) unsourced_.insert(partition);
  // An exchange that has just ended says nothing about this loss.
  std::erase(news_.sourced, partition);
}

void Recovery::Resume(PartitionId partition, std::set<MemberId> heard, bool needs_source) {
  unconfirmed_[partition] = {.heard = std::move(heard)};
  if (needs_source) unsourced_.insert(partition);
}

void Recovery::EndDiscard(PartitionId partition) {
  if (discarding_.erase(partition) > 0 && IsRecovering(partition)) Lost(partition);
}

bool Recovery::Awaits(PartitionId partition, MemberId peer) const {
  const auto found = unconfirmed_.find(partition);
  return found != unconfirmed_.end() && !found->second.heard.contains(peer);
}

std::vector<PartitionId> Recovery::Partitions() const {
  std::vector<PartitionId> all;
  all.reserve(recovering_.size() + unconfirmed_.size());
  for (const auto& [partition, loss] : recovering_) all.push_back(partition);
  for (const auto& [partition, loss] : unconfirmed_) all.push_back(partition);
  return all;
}

Recovery::Loss* Recovery::Find(PartitionId partition) {
  if (const auto found = recovering_.find(partition); found != recovering_.end()) return &found->second;
  const auto found = unconfirmed_.find(partition);
  return found == unconfirmed_.end() ? nullptr : &found->second;
}

void Recovery::Ended(PartitionId partition, MemberId peer, Ticket ticket, PeerCopy copy) {
  const auto gathering = gathering_.find(partition);
  if (gathering != gathering_.end() && ticket >= gathering->second.noted) gathering->second.heard.insert(peer);
  Loss* const loss = Find(partition);
  if (loss == nullptr || ticket < loss->noted || discarding_.contains(partition)) return;
  loss->heard.insert(peer);
  if (copy == PeerCopy::kPartial || unsourced_.erase(partition) == 0) return;
  news_.sourced.push_back(partition);
  // The report goes with the copy. It would otherwise end with the disk or the membership of the first that made it.
  if (copy == PeerCopy::kAfterLoss) news_.lost.push_back(partition);
}

void Recovery::Copied(PartitionId partition) {
  const auto found = recovering_.find(partition);
  if (found != recovering_.end()) found->second.copied = true;
}

std::vector<PartitionId> Recovery::CopiedPartitions() const {
  std::vector<PartitionId> copied;
  for (const auto& [partition, loss] : recovering_) {
    if (loss.copied) copied.push_back(partition);
  }
  return copied;
}

void Recovery::Settle(PartitionId partition, const Others& others) {
  Loss* const loss = Find(partition);
  if (loss == nullptr || discarding_.contains(partition)) return;
  const auto heard = [loss](MemberId member) { return loss->heard.contains(member); };
  if (!std::all_of(others.live.begin(), others.live.end(), heard)) return;
  if (!std::all_of(others.absent.begin(), others.absent.end(), heard)) {
    if (loss->heard.empty() || !IsRecovering(partition)) return;
    news_.unconfirmed[partition] = loss->heard;
    unconfirmed_.insert(recovering_.extract(partition));
    return;
  }
  if (NeedsSource(partition)) {
    // An owner that was heard early may have copied from the last whole one since, before that one was lost.
    const bool alone = others.live.empty() && others.absent.empty();
    if (!alone && !std::exchange(loss->second_pass, true)) return loss->heard.clear();
    news_.lost.push_back(partition);
  }
  Drop(partition);
}

void Recovery::Drop(PartitionId partition) {
  if (recovering_.erase(partition) + unconfirmed_.erase(partition) > 0) news_.whole.push_back(partition);
  if (unsourced_.erase(partition) > 0) news_.sourced.push_back(partition);
}

bool Recovery::Gather(const std::map<PartitionId, LayoutEpoch>& partitions) {
  std::erase_if(gathering_, [&partitions](const auto& one) { return !partitions.contains(one.first); });
  bool any_begins = false;
  for (const auto& [partition, epoch] : partitions) {
    const auto known = to_gather_.find(partition);
    if (known != to_gather_.end() && known->second == epoch) continue;
    gathering_[partition] = {.noted = ++losses_, .heard = {}};
    any_begins = true;
  }
  to_gather_ = partitions;
  return any_begins;
}

bool Recovery::GathersFrom(PartitionId partition, MemberId peer) const {
  const auto found = gathering_.find(partition);
  return found != gathering_.end() && !found->second.heard.contains(peer);
}

std::vector<PartitionId> Recovery::GatheringPartitions() const {
  std::vector<PartitionId> all;
  all.reserve(gathering_.size());
  for (const auto& [partition, gathering] : gathering_) all.push_back(partition);
  return all;
}

void Recovery::SettleGathering(PartitionId partition, const std::vector<MemberId>& holders) {
  const auto is_awaited = [this, partition](MemberId holder) { return GathersFrom(partition, holder); };
  if (std::ranges::any_of(holders, is_awaited) || gathering_.erase(partition) == 0) return;
  news_.gathered[partition] = to_gather_.at(partition);
}

}  // namespace henge
