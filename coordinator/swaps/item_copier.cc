#include "coordinator/swaps/item_copier.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/check.h"
#include "core/model/messages/ballots.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "core/runtime/term_fence.h"
#include "sequencer/model/cache/cache_message.h"

namespace henge {

namespace {

// Maximum number of partitions in one read. Each owner of each partition may answer with over a MiB.
constexpr size_t kPartitionsOfItemRead = 32;

Task<absl::StatusOr<std::vector<SwapAnswer>>> AwaitSwapAnswers(
    std::vector<Completion<absl::StatusOr<SwapAnswer>>> calls) {
  std::vector<SwapAnswer> answers;
  absl::Status status;
  for (const Completion<absl::StatusOr<SwapAnswer>>& call : calls) {
    absl::StatusOr<SwapAnswer> answer = co_await call;
    status.Update(answer.status());
    if (answer.ok()) answers.push_back(*std::move(answer));
  }
  if (!status.ok()) co_return status;
  co_return answers;
}

// Appends to `items` the newest copy of each key for which all owners have answered. Returns false if the owners'
// copies differ.
bool AddNewestItems(std::vector<SwapAnswer> answers, size_t quorum, std::vector<CopiedKey>* items) {
  HENGE_CHECK(!answers.empty());
  size_t count = SIZE_MAX;
  for (const SwapAnswer& answer : answers) count = std::min(count, answer.items.size());
  bool agree = true;
  for (size_t i = 0; i < count; ++i) {
    CopiedKey* newest = &answers.front().items[i];
    size_t holders = 0;
    for (SwapAnswer& answer : answers) {
      CopiedKey& item = answer.items[i];
      if (item.ballot != 0) ++holders;
      if (item.ballot != newest->ballot) agree = false;
      if (item.ballot > newest->ballot) newest = &item;
    }
    if (holders < quorum) *newest = {newest->key};
    items->push_back(std::move(*newest));
  }
  return agree;
}

}  // namespace

Task<absl::Status> ItemCopier::ReadPage() {
  if (!listed_.empty()) co_return absl::OkStatus();
  const PartitionId source = plan_.partition(segments_ / kPartitionSegments);
  const uint32_t first = source.value() * kPartitionSegments;
  const CacheQuestion question{plan_.source.id, first + segments_ % kPartitionSegments, CacheQuestion::kKeysMax};
  // With a tablet for each slot the partitions are consecutive, so one page may span several of them.
  CacheContents all{.end = plan_.source.tablets.is_per_slot() ? kRingSegments : first + kPartitionSegments};
  std::set<MemberId> owners;
  for (uint32_t p = source.value(); p < all.end / kPartitionSegments; ++p) {
    for (const MemberId owner : plan_.first_ring->Owners(PartitionId(static_cast<uint16_t>(p)))) owners.insert(owner);
  }
  const ControlRequest request{ControlKind::kCaches, question.Encode()};
  std::vector<Completion<absl::StatusOr<PeerReply>>> calls;
  calls.reserve(owners.size());
  for (const MemberId owner : owners) calls.push_back(parts_.Call(owner, request, plan_.StepDeadline()));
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
    if (key.partition >= source && RingSegmentOf(key) < all.end) listed_.try_emplace(key);
  }
  segments_ += all.end - question.from;
  progress_.segments = static_cast<uint32_t>(segments_ / plan_.partitions());
  co_return absl::OkStatus();
}

Task<absl::Status> ItemCopier::SendPage() {
  if (listed_.empty()) co_return absl::OkStatus();
  co_return co_await CopyChanged(&listed_, MonotonicTime::max());
}

Task<absl::Status> ItemCopier::CopyChanged(ChangedKeys* keys, MonotonicTime latest) {
  absl::StatusOr<std::vector<CopiedKey>> items = co_await Read(keys, plan_.StepDeadline(latest));
  if (!items.ok()) co_return items.status();
  if (std::ranges::none_of(*items, [keys](const CopiedKey& item) { return keys->contains(item.key); }))
    co_return absl::DataLossError("an owner has answered without the items");
  std::vector<CopiedKey> steps;
  for (CopiedKey& item : *items) {
    if (BeginStep(&item)) steps.push_back(std::move(item));
  }
  Task<absl::Status> sending = Send(steps, plan_.StepDeadline(latest));
  if (absl::Status sent = co_await sending; !sent.ok()) co_return sent;
  for (const CopiedKey& item : steps) {
    if (EndStep(item)) progress_.records += keys->erase(item.key);
  }
  co_return absl::OkStatus();
}

// A large collection is copied in several steps, and its copy restarts if the sequencer's term has changed between
// them. Only within one term does each version include all versions with a lower ballot (T64).
bool ItemCopier::BeginStep(CopiedKey* item) {
  const auto found = passes_.find(item->key);
  if (found == passes_.end()) return true;
  Pass& pass = found->second;
  const bool is_whole = item->patch.count == 0;
  if (is_whole || item->ballot < pass.newest || TermOf(item->ballot) != TermOf(pass.newest)) {
    passes_.erase(found);
    return is_whole;
  }
  item->patch.base = std::exchange(pass.newest, item->ballot);
  return true;
}

bool ItemCopier::EndStep(const CopiedKey& item) {
  const bool is_last = item.next_page >= item.patch.count;
  if (is_last && !passes_.contains(item.key)) return true;
  Pass& pass = passes_[item.key];
  if (pass.next_page == 0) pass.begun = item.ballot;
  if (is_last) pass.since = pass.begun;
  pass.newest = item.ballot;
  pass.next_page = is_last ? 0 : item.next_page;
  return is_last;
}

Task<absl::StatusOr<std::vector<CopiedKey>>> ItemCopier::Read(const ChangedKeys* keys, MonotonicTime deadline) {
  std::vector<std::pair<PartitionId, Calls>> reads;
  auto at = keys->begin();
  for (size_t left = CacheQuestion::kKeysMax; left > 0 && at != keys->end() && reads.size() < kPartitionsOfItemRead;) {
    const PartitionId partition = at->first.partition;
    SwapCall call = plan_.Call(SwapStep::kItems);
    call.partition = partition;
    for (; left > 0 && at != keys->end() && at->first.partition == partition; ++at, --left) {
      const auto found = passes_.find(at->first);
      const Pass pass = found == passes_.end() ? Pass() : found->second;
      call.copies.push_back({.key = at->first, .patch = {.base = pass.since}, .next_page = pass.next_page});
    }
    Calls& calls = reads.emplace_back(partition, Calls()).second;
    for (const MemberId owner : plan_.first_ring->Owners(partition)) calls.push_back(parts_.Ask(owner, call, deadline));
  }
  std::vector<CopiedKey> items;
  Calls settling;
  for (auto& [partition, calls] : reads) {
    auto reading = AwaitSwapAnswers(std::move(calls));
    absl::StatusOr<std::vector<SwapAnswer>> answers = co_await reading;
    if (!answers.ok()) co_return answers.status();
    const size_t quorum = QuorumOf(*plan_.first_ring, partition);
    const bool agree = AddNewestItems(*std::move(answers), quorum, &items);
    // A write that has reached only some owners must be resolved by the sequencer before the copy is used. With a
    // tablet for each slot, the final pause is too short to do that in every partition. So it is done here, and only
    // where the owners' copies differ, which such a write always causes. The resolved key is later reported as changed.
    if (!agree && plan_.source.tablets.is_per_slot()) settling.push_back(AskToSettle(partition, /*pause=*/0, deadline));
  }
  auto waiting = AwaitSwapAnswers(std::move(settling));
  const absl::StatusOr<std::vector<SwapAnswer>> settled = co_await waiting;
  if (!settled.ok()) co_return settled.status();
  co_return items;
}

Completion<absl::StatusOr<SwapAnswer>> ItemCopier::AskToSettle(PartitionId partition, uint64_t pause,
                                                               MonotonicTime deadline) const {
  SwapCall call = plan_.Call(SwapStep::kSettle);
  call.number = pause;
  call.partition = partition;
  return parts_.Ask(plan_.first_ring->Owners(partition).front(), call, deadline);
}

// Has the sequencers resolve each write that has reached only some owners. They must be asked, because the replicas of
// a cache keep no log of pending writes that would reveal such a write.
Task<absl::Status> ItemCopier::Settle(uint64_t pause, MonotonicTime deadline) {
  if (plan_.source.tablets.is_per_slot()) co_return absl::OkStatus();
  Calls calls;
  for (size_t i = 0; i < plan_.partitions(); ++i) calls.push_back(AskToSettle(plan_.partition(i), pause, deadline));
  auto waiting = AwaitSwapAnswers(std::move(calls));
  const absl::StatusOr<std::vector<SwapAnswer>> settled = co_await waiting;
  co_return settled.status();
}

Task<absl::Status> ItemCopier::Send(std::vector<CopiedKey> items, MonotonicTime deadline) {
  std::map<PartitionId, std::vector<CopiedKey>> by_target;
  for (CopiedKey& item : items) {
    const std::string_view key = ClientKey(plan_.source, item.key.key);
    // If the key is not valid in the new bucket, for example too long, the item is dropped, as if it had been evicted.
    if (plan_.copy.has_value() && !CheckKeyFits(*plan_.copy, key).ok()) continue;
    item.key = plan_.copy.has_value() ? StoredKey(*plan_.copy, key) : KeyInTarget(*plan_.split(), plan_.source.id, key);
    const PartitionId target = item.key.partition;
    by_target[target].push_back(std::move(item));
  }
  SwapCall call = plan_.Call(SwapStep::kStore);
  call.taken = ++stores_;
  Calls stores;
  for (auto& [target, copies] : by_target) {
    call.partition = target;
    call.epoch = plan_.first_ring->Epoch(target);
    call.copies = std::move(copies);
    for (const MemberId owner : plan_.first_ring->Owners(target)) stores.push_back(parts_.Ask(owner, call, deadline));
  }
  auto waiting = AwaitSwapAnswers(std::move(stores));
  const absl::StatusOr<std::vector<SwapAnswer>> stored = co_await waiting;
  co_return stored.status();
}

// Raises the sequencer terms of a split's two new partitions above the term of the source partition. An item's CAS
// value is a term and a sequence number from the source, and no later write may get the same value. After a conversion,
// TenureCaches::NextCas guarantees this instead.
Task<absl::Status> ItemCopier::HandOver(bool is_last, MonotonicTime deadline) {
  if (!is_last || plan_.copy.has_value()) co_return absl::OkStatus();
  TermFence fence(parts_.ring, std::bind_front(&ReplicaCaller::Call, &parts_.members));
  absl::Status status = co_await fence.RaiseAbove(plan_.split()->low, plan_.partition(0), deadline);
  if (status.ok()) status = co_await fence.RaiseAbove(plan_.split()->high, plan_.partition(0), deadline);
  co_return status;
}

}  // namespace henge
