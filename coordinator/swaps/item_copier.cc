#include "coordinator/swaps/item_copier.h"

#include <algorithm>
#include <utility>

#include "core/model/messages/ballots.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "core/runtime/term_fence.h"
#include "sequencer/model/cache/cache_message.h"

namespace henge {

Task<absl::Status> ItemCopier::ReadPage() {
  if (!listed_.empty()) co_return absl::OkStatus();
  const PartitionId source = plan_.partition(0);
  const uint32_t first = source.value() * kPartitionSegments;
  const CacheQuestion question{plan_.source.id, first + segment_, CacheQuestion::kKeysMax};
  const ControlRequest request{ControlKind::kCaches, question.Encode()};
  std::vector<Completion<absl::StatusOr<PeerReply>>> calls;
  for (const MemberId owner : plan_.first_ring->Owners(source))
    calls.push_back(parts_.Call(owner, request, plan_.StepDeadline()));
  CacheContents all{.end = first + kPartitionSegments};
  for (const Completion<absl::StatusOr<PeerReply>>& call : calls) {
    const absl::StatusOr<PeerReply> reply = co_await call;
    const auto* const control = reply.ok() ? std::get_if<ControlReply>(&*reply) : nullptr;
    if (control == nullptr) co_return absl::UnavailableError(reply.status().message());
    absl::StatusOr<CacheContents> contents = CacheContents::Decode(control->body);
    if (!contents.ok()) co_return contents.status();
    all.Add(*std::move(contents));
  }
  if (all.end <= question.from) co_return absl::DataLossError("a member's list of keys ends before it begins");
  for (const std::string& stored : all.keys) {
    const RecordKey key{PartitionOf(stored), plan_.source.id, stored};
    if (key.partition == source && RingSegmentOf(key) < all.end) listed_.try_emplace(key);
  }
  progress_.segments = segment_ = all.end - first;
  co_return absl::OkStatus();
}

Task<absl::Status> ItemCopier::SendPage() {
  if (listed_.empty()) co_return absl::OkStatus();
  co_return co_await CopyChanged(&listed_, MonotonicTime::max());
}

Task<absl::Status> ItemCopier::CopyChanged(ChangedKeys* keys, MonotonicTime latest) {
  absl::StatusOr<std::vector<CopiedKey>> items = co_await Read(keys, plan_.StepDeadline(latest));
  if (!items.ok()) co_return items.status();
  const std::ptrdiff_t count = std::ssize(*items);
  Task<absl::Status> sending = Send(*std::move(items), plan_.StepDeadline(latest));
  if (absl::Status sent = co_await sending; !sent.ok()) co_return sent;
  keys->erase(keys->begin(), std::next(keys->begin(), count));
  progress_.records += count;
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::vector<CopiedKey>>> ItemCopier::Read(const ChangedKeys* keys, MonotonicTime deadline) {
  SwapCall call = plan_.Call(SwapStep::kItems);
  for (auto at = keys->begin(); at != keys->end() && call.copies.size() < CacheQuestion::kKeysMax; ++at)
    call.copies.push_back({at->first});
  const std::span<const MemberId> owners = plan_.first_ring->Owners(plan_.partition(0));
  std::vector<Completion<absl::StatusOr<SwapAnswer>>> questions;
  for (const MemberId owner : owners) questions.push_back(parts_.Ask(owner, call, deadline));
  std::vector<CopiedKey> newest = std::move(call.copies);
  std::vector<size_t> holders(newest.size());
  for (const Completion<absl::StatusOr<SwapAnswer>>& question : questions) {
    absl::StatusOr<SwapAnswer> answer = co_await question;
    if (!answer.ok()) co_return answer.status();
    if (answer->items.empty()) co_return absl::DataLossError("an owner has answered without an item");
    newest.resize(std::min(newest.size(), answer->items.size()));
    for (size_t i = 0; i < newest.size(); ++i) {
      CopiedKey& item = answer->items[i];
      if (item.ballot != 0) ++holders[i];
      if (item.ballot > newest[i].ballot) newest[i] = std::move(item);
    }
  }
  for (size_t i = 0; i < newest.size(); ++i) {
    if (holders[i] < QuorumOf(*plan_.first_ring, owners)) newest[i].bytes.clear();
  }
  co_return newest;
}

Task<absl::Status> ItemCopier::Send(std::vector<CopiedKey> items, MonotonicTime deadline) {
  std::map<PartitionId, std::vector<CopiedKey>> by_target;
  for (CopiedKey& item : items) {
    item.key = KeyInTarget(*plan_.split(), plan_.source.id, ClientKey(plan_.source, item.key.key));
    const PartitionId target = item.key.partition;
    by_target[target].push_back(std::move(item));
  }
  SwapCall call = plan_.Call(SwapStep::kStore);
  call.taken = ++stores_;
  std::vector<Completion<absl::StatusOr<SwapAnswer>>> stores;
  for (auto& [target, copies] : by_target) {
    call.partition = target;
    call.epoch = plan_.first_ring->Epoch(target);
    call.copies = std::move(copies);
    for (const MemberId owner : plan_.first_ring->Owners(target)) stores.push_back(parts_.Ask(owner, call, deadline));
  }
  absl::Status status;
  for (const Completion<absl::StatusOr<SwapAnswer>>& store : stores) {
    const absl::StatusOr<SwapAnswer> stored = co_await store;
    status.Update(stored.status());
  }
  co_return status;
}

// An item's CAS value is a ballot of the source, which no later write may get again.
Task<absl::Status> ItemCopier::HandOver(bool is_last, MonotonicTime deadline) {
  if (!is_last) co_return absl::OkStatus();
  TermFence fence(parts_.ring, std::bind_front(&ReplicaCaller::Call, &parts_.members));
  absl::Status status = co_await fence.RaiseAbove(plan_.split()->low, plan_.partition(0), deadline);
  if (status.ok()) status = co_await fence.RaiseAbove(plan_.split()->high, plan_.partition(0), deadline);
  co_return status;
}

}  // namespace henge
