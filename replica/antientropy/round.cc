// The comparison of the trees, from groups of roots down to the leaves that differ.
#include "replica/antientropy/round.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/model/trees/merkle.h"
#include "replica/antientropy/loss_service.h"
#include "replica/antientropy/tree_server.h"

namespace henge {
namespace {

// How many nodes of each level one request asks for.
constexpr size_t kGroupsAtOnce = 8;
constexpr size_t kPartitionsAtOnce = 64;
constexpr size_t kBranchesAtOnce = 128;

template <class T>
std::vector<std::vector<T>> Batches(const std::vector<T>& all, size_t size) {
  std::vector<std::vector<T>> batches;
  for (size_t i = 0; i < all.size(); i += size) {
    batches.emplace_back(all.begin() + static_cast<ptrdiff_t>(i),
                         all.begin() + static_cast<ptrdiff_t>(std::min(i + size, all.size())));
  }
  return batches;
}

absl::Status Misfit() {
  return absl::InternalError(
      "the peer's answer does not fit what it was asked about its trees: run versions that fit together");
}

// A new owner takes writes before its copy begins, so that its tree is seldom quite empty.
bool LacksMostBranches(const PartitionTree& ours, std::span<const uint64_t, kTreeBranches> theirs) {
  const auto empty = std::ranges::count(ours.branches(), uint64_t{0});
  return empty == kTreeBranches || empty - std::ranges::count(theirs, uint64_t{0}) >= kTreeBranches / 2;
}

uint64_t XorOf(const std::vector<uint64_t>& hashes) {
  uint64_t all = 0;
  for (uint64_t hash : hashes) all ^= hash;
  return all;
}

}  // namespace

Completion<absl::StatusOr<PeerReply>> Round::Call(PeerRequest request) {
  return Call(std::move(request), core_->options.call_time_max);
}

Completion<absl::StatusOr<PeerReply>> Round::Call(PeerRequest request, Duration time_max) {
  Completion<absl::StatusOr<PeerReply>> answer;
  const MonotonicTime deadline = core_->env.clock.Now() + time_max;
  core_->env.transport.Call(peer_, std::move(request), deadline,
                            [answer](absl::StatusOr<PeerReply> reply) mutable { answer.Set(std::move(reply)); });
  return answer;
}

TreeRequest Round::Request(TreeLevel level) const {
  TreeRequest request;
  request.level = level;
  request.parameters.cluster = core_->ring->cluster();
  request.parameters.epoch = shared_->digest;
  request.stride = core_->place.shards;
  request.first = core_->place.shard;
  return request;
}

Task<absl::StatusOr<TreeReply>> Round::Ask(TreeLevel level, std::vector<uint32_t> nodes, size_t expected) {
  TreeRequest request = Request(level);
  request.nodes = std::move(nodes);
  absl::StatusOr<PeerReply> reply = co_await Call(std::move(request));
  if (!reply.ok()) co_return std::move(reply).status();
  auto* tree = std::get_if<TreeReply>(&*reply);
  if (tree == nullptr || tree->hashes.size() != expected) {
    co_return Misfit();
  }
  co_return std::move(*tree);
}

Task<RoundEnd> Round::Run() {
  ticket_ = core_->recovery.Begin();
  core_->taken.DropOld(core_->env.clock.Now());
  shared_ = core_->shared.With(peer_, core_->ring, core_->place.shards, core_->place.shard);
  RoundEnd end;
  end.status = co_await LookForSources();
  if (end.status.ok()) end.status = co_await CompareGroups();
  end.equal = end.status.ok() && differ_.empty();
  ChooseCopies();
  if (!to_repair_.empty() || !to_copy_.empty()) co_await RepairAll();
  if (end.status.ok()) co_await EndRepaired();
  end.look_again = look_again_;
  end.all_noted = all_noted_;
  co_return end;
}

Task<absl::StatusOr<LossReport>> Round::AskLosses() {
  PeerRequest request = ControlRequest{ControlKind::kLosses, EncodeLossCall(LossCall::kTell)};
  const absl::StatusOr<PeerReply> reply = co_await Call(std::move(request));
  co_return LossReportOf(reply);
}

Task<absl::Status> Round::LookForSources() {
  const Recovery& recovery = core_->recovery;
  const auto needs = [&recovery](PartitionId partition) { return recovery.NeedsSource(partition); };
  if (recovery.empty() || std::none_of(shared_->partitions.begin(), shared_->partitions.end(), needs)) {
    co_return absl::OkStatus();
  }
  const absl::StatusOr<LossReport> losses = co_await AskLosses();
  if (losses.ok()) losses_ = *losses;
  co_return losses.status();
}

// A copy takes long, and the peer may have started again on an empty disk meanwhile. So a whole copy has come only if
// this node now has the records that the peer had at first, or if the peer's copy is still whole.
Task<void> Round::EndRepaired() {
  std::vector<PartitionId> unproved;
  for (PartitionId partition : differ_) {
    if (open_.contains(partition)) continue;
    const auto root = roots_.find(partition);
    const bool same = root == roots_.end() || root->second == core_->engine.ReadRoot(partition);
    if (same || losses_.Of(partition) == PeerCopy::kPartial) {
      EndExchange(partition);
    } else {
      unproved.push_back(partition);
    }
  }
  if (unproved.empty()) co_return;
  const absl::StatusOr<LossReport> now = co_await AskLosses();
  for (PartitionId partition : unproved) {
    if (now.ok() && now->Of(partition) == losses_.Of(partition)) EndExchange(partition);
  }
}

void Round::EndExchange(PartitionId partition) {
  core_->recovery.Ended(partition, peer_, ticket_, losses_.Of(partition));
  NoteCopied(partition);
}

Task<bool> Round::Mend(LeafId leaf) {
  shared_ = core_->shared.With(peer_, core_->ring, core_->place.shards, core_->place.shard);
  const bool pulled = co_await PullListed(leaf);
  co_return pulled;
}

Task<absl::Status> Round::CompareGroups() {
  TreeRequest request = Request(TreeLevel::kGroups);
  request.known = XorOf(GroupHashes(core_->engine, *shared_));
  absl::StatusOr<PeerReply> reply = co_await Call(std::move(request));
  if (!reply.ok()) co_return std::move(reply).status();
  auto* theirs = std::get_if<TreeReply>(&*reply);
  if (theirs == nullptr || (!theirs->same && theirs->hashes.size() != kPartitionGroups)) {
    co_return Misfit();
  }
  const Hashes ours = GroupHashes(core_->engine, *shared_);
  std::vector<uint32_t> groups;
  for (uint32_t group = 0; !theirs->same && group < kPartitionGroups; ++group) {
    if (ours[group] != theirs->hashes[group]) groups.push_back(group);
  }
  for (PartitionId partition : shared_->partitions) {
    const uint32_t group = partition.value() / kPartitionsOfGroup;
    if (!std::binary_search(groups.begin(), groups.end(), group)) PartitionEqual(partition);
  }
  for (std::vector<uint32_t>& batch : Batches(groups, kGroupsAtOnce)) {
    absl::Status compared = co_await CompareRoots(std::move(batch));
    if (!compared.ok()) co_return compared;
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Round::CompareRoots(std::vector<uint32_t> groups) {
  std::vector<PartitionId> partitions;
  for (PartitionId partition : shared_->partitions) {
    const uint32_t group = partition.value() / kPartitionsOfGroup;
    if (std::binary_search(groups.begin(), groups.end(), group)) partitions.push_back(partition);
  }
  const size_t expected = partitions.size();
  absl::StatusOr<TreeReply> roots = co_await Ask(TreeLevel::kRoots, std::move(groups), expected);
  if (!roots.ok()) co_return std::move(roots).status();
  std::vector<PartitionId> differing;
  for (size_t i = 0; i < partitions.size(); ++i) {
    if (core_->engine.ReadRoot(partitions[i]) == roots->hashes[i]) {
      PartitionEqual(partitions[i]);
    } else {
      differing.push_back(partitions[i]);
      if (core_->recovery.NeedsSource(partitions[i])) roots_[partitions[i]] = roots->hashes[i];
    }
  }
  for (std::vector<PartitionId>& batch : Batches(differing, kPartitionsAtOnce)) {
    absl::Status compared = co_await CompareBranches(std::move(batch));
    if (!compared.ok()) co_return compared;
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Round::CompareBranches(std::vector<PartitionId> partitions) {
  std::vector<uint32_t> nodes;
  nodes.reserve(partitions.size());
  for (PartitionId partition : partitions) nodes.push_back(partition.value());
  absl::StatusOr<TreeReply> theirs =
      co_await Ask(TreeLevel::kBranches, std::move(nodes), partitions.size() * kTreeBranches);
  if (!theirs.ok()) co_return std::move(theirs).status();
  std::vector<uint32_t> branches;
  for (size_t i = 0; i < partitions.size(); ++i) {
    const std::span<const uint64_t, kTreeBranches> hashes(&theirs->hashes[i * kTreeBranches], kTreeBranches);
    const PartitionTree tree = core_->engine.ReadTree(partitions[i]);
    const std::vector<uint8_t> differing = DifferingBranches(tree, hashes);
    const bool left = !differing.empty() && IsLeft(partitions[i], theirs->recovering);
    const bool most_missing = core_->recovery.IsRecovering(partitions[i]) && LacksMostBranches(tree, hashes);
    if (!differing.empty() && (left || most_missing)) {
      differ_.insert(partitions[i]);
      all_noted_ = false;
      if (left) {
        open_.insert(partitions[i]);
      } else {
        to_copy_.push_back(partitions[i]);  // there is no need to look at its leaves
      }
      continue;
    }
    if (differing.empty()) PartitionEqual(partitions[i]);  // the difference was a write in flight
    for (uint8_t branch : differing) branches.push_back(partitions[i].value() * uint32_t{kTreeBranches} + branch);
  }
  for (std::vector<uint32_t>& batch : Batches(branches, kBranchesAtOnce)) {
    absl::Status compared = co_await CompareLeaves(std::move(batch));
    if (!compared.ok()) co_return compared;
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Round::CompareLeaves(std::vector<uint32_t> branches) {
  absl::StatusOr<TreeReply> theirs = co_await Ask(TreeLevel::kLeaves, branches, branches.size() * kLeavesOfBranch);
  if (!theirs.ok()) co_return std::move(theirs).status();
  PartitionTree tree;
  for (size_t i = 0; i < branches.size(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(branches[i] / kTreeBranches));
    if (i == 0 || branches[i - 1] / kTreeBranches != partition.value()) tree = core_->engine.ReadTree(partition);
    const auto first = static_cast<uint8_t>(branches[i] % kTreeBranches * kLeavesOfBranch);
    for (int leaf = 0; leaf < kLeavesOfBranch; ++leaf) {
      const auto segment = static_cast<uint8_t>(first + leaf);
      if (tree.leaf(segment) == theirs->hashes[i * kLeavesOfBranch + static_cast<size_t>(leaf)]) {
        core_->watch.LeafIsEqual(peer_, partition, segment);
      } else {
        LeafDiffers({partition, segment});
      }
    }
  }
  co_return absl::OkStatus();
}

// A peer that recovers a partition copies it by itself, unless this node has to copy it, too. A new owner copies
// nothing while the move is paused.
bool Round::IsLeft(PartitionId partition, const std::vector<uint32_t>& at_peer) const {
  const bool recovers = core_->recovery.IsRecovering(partition);
  if (!recovers) return std::find(at_peer.begin(), at_peer.end(), partition.value()) != at_peer.end();
  const PartitionMove* move = core_->ring->MoveOf(partition);
  return move != nullptr && move->paused && !core_->ring->IsOwner(partition, core_->place.self);
}

void Round::PartitionEqual(PartitionId partition) {
  if (core_->watch.size() > 0) core_->watch.PartitionIsEqual(peer_, partition);
  if (core_->recovery.empty()) return;
  if (roots_.contains(partition)) {
    differ_.insert(partition);  // it differed a moment ago, so the peer may have lost its records since
  } else {
    EndExchange(partition);
  }
}

// Another new owner may lack the same records.
void Round::NoteCopied(PartitionId partition) {
  if (core_->ring->IsOwner(partition, peer_)) core_->recovery.Copied(partition);
}

void Round::LeafDiffers(LeafId leaf) {
  differ_.insert(leaf.partition);
  const bool again = core_->watch.Differs(peer_, leaf.partition, leaf.segment, core_->env.clock.Now(), compared_);
  all_noted_ = all_noted_ && !core_->watch.full();
  if (again || core_->recovery.IsRecovering(leaf.partition) || core_->recovery.Awaits(leaf.partition, peer_) ||
      core_->recovery.GathersFrom(leaf.partition, peer_)) {
    to_repair_.push_back(leaf);
  } else {
    open_.insert(leaf.partition);
    look_again_ = true;
  }
}

}  // namespace henge
