// Serves the requests of peers. The fences refuse other layout epochs (P33), and dropped or unknown buckets (P34).
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "core/model/ring/fence.h"
#include "core/model/trees/merkle.h"
#include "replica/peer_answers.h"
#include "replica/replica_impl.h"

namespace henge {
namespace {

constexpr uint32_t kScanBytesDefault = 1 << 20;

}  // namespace

absl::Status Replica::Impl::Fence(PartitionId partition, LayoutEpoch epoch) {
  if (partition.value() >= kPartitionCount) {
    return absl::InvalidArgumentError(absl::StrCat("there is no partition ", partition.value()));
  }
  // A former holder still takes what began before it learned so, and passes it on (P28).
  const PartitionMove* move = ring_->MoveOf(partition);
  const bool held = move != nullptr && move->Serves(epoch) &&
                    std::find(move->others.begin(), move->others.end(), self_) != move->others.end();
  if (!ring_->Holds(partition, self_) && !held) {
    ++figures_.fenced;
    return absl::FailedPreconditionError(absl::StrCat("this node is no owner of partition ", partition.value(),
                                                      " in cluster state version ", ring_->version().value()));
  }
  absl::Status status = CheckEpoch(*ring_, partition, epoch);
  if (!status.ok()) {
    ++figures_.fenced;
  } else if (epoch != ring_->Epoch(partition)) {
    env_.tracer.Event(Severity::kDebug, "FormerLayoutServed", {{"partition", uint64_t{partition.value()}}});
  }
  return status;
}

absl::Status Replica::Impl::CheckKey(const RecordKey& key) const { return CheckRecordKey(*ring_, key); }

void Replica::Impl::ServeScan(MemberId from, ScanRequest request, PeerReplyFn reply) {
  const PartitionId partition = request.partition;
  absl::Status status = Fence(partition, request.epoch);
  if (status.ok() && request.range.has_value()) {
    status = CheckKey({partition, request.range->bucket, request.range->start.substr(0, kKeyBytesMax)});
  }
  if (status.ok() && !request.for_exchange) status = CheckWhole(partition);
  if (status.ok()) status = CheckNotBehind(partition, request.era);
  if (!status.ok()) return reply(std::move(status));
  if (request.for_exchange || !IsInDoubt(partition)) return Scan(from, std::move(request), std::move(reply));
  size_t bytes = request.cursor.size() + request.known.size() * sizeof(uint64_t);
  if (request.range.has_value()) bytes += request.range->start.size() + request.range->end.size();
  if (absl::Status room = reaping_->doubts.CheckRoom(bytes); !room.ok()) return reply(std::move(room));
  reaping_->doubts.Await(partition, bytes,
                         [this, from, request = std::move(request), reply = std::move(reply)]() mutable {
                           ServeScan(from, std::move(request), std::move(reply));
                         });
}

void Replica::Impl::Scan(MemberId from, ScanRequest request, PeerReplyFn reply) {
  const uint32_t bytes_max = request.bytes_max == 0 ? kScanBytesDefault : request.bytes_max;
  // The era of the call, because the records are at least as new.
  const Era era = EraOf(request.partition);
  const MemberId awaits = AwaitedIn(request.partition);
  auto done = [this, alive = std::weak_ptr<bool>(alive_), era, awaits, known = std::move(request.known),
               only = request.only, partition = request.partition,
               reply = std::move(reply)](absl::StatusOr<StoreEngine::Page> page) mutable {
    if (alive.expired()) return;
    if (!page.ok()) {
      reply(std::move(page).status());
      return;
    }
    // Its records may be half erased, and the caller may not know that yet (T58).
    if (const Bucket* const bucket = ring_->state().FindBucket(only);
        bucket != nullptr && bucket->tablets.IsFormer(partition))
      return reply(absl::AbortedError("the tablet has split"));
    ScanReply scanned{.items = {}, .cursor = std::move(page->cursor), .done = page->done, .era = era};
    scanned.awaits = awaits;
    scanned.items.reserve(page->items.size());
    for (auto& [key, record] : page->items) {
      if (IsKnown(known, key, record)) continue;
      scanned.items.push_back({.key = std::move(key), .object = std::move(record.object)});
    }
    reply(PeerReply(std::move(scanned)));
  };
  const size_t bytes = std::min<size_t>(bytes_max, kPeerFrameBytesMax / 2);
  const bool is_new_member = ring_->Holds(request.partition, from) && !ring_->IsOwner(request.partition, from);
  if (request.range.has_value()) {
    engine_.ReadRange(request.partition, *request.range, bytes, env_.executor, std::move(done));
  } else if (request.for_exchange && is_new_member) {
    engine_.ScanForMove(request.partition, std::move(request.cursor), bytes, env_.executor, std::move(done));
  } else if (request.for_exchange) {
    engine_.Scan(request.partition, std::move(request.cursor), bytes, env_.executor, std::move(done));
  } else {
    engine_.ScanKeys(request.partition, request.only, std::move(request.cursor), bytes, env_.executor, std::move(done));
  }
}

std::optional<ReadReply> Replica::Impl::AnswerByLeaf(const ReadRequest& request) {
  const PartitionId partition = request.key.partition;
  if (!request.known_leaf.has_value() || store_.DurableLeaf(request.key) != request.known_leaf) return std::nullopt;
  if (!CountsForReads(partition) || !engine_.health().ok()) return std::nullopt;
  ++figures_.reads_by_leaf;
  const bool found = request.known_digest.has_value();
  return ReadReply{.found = found, .same = found, .era = EraOf(partition), .awaits = AwaitedIn(partition)};
}

bool Replica::Impl::IsKnown(const std::vector<uint64_t>& known, const RecordKey& key,
                            const StoredRecord& record) const {
  if (known.empty()) return false;
  const uint64_t hash = RecordHash(engine_.tree_key(), key.bucket, key.key, record.object);
  return std::binary_search(known.begin(), known.end(), hash);
}

bool Replica::Impl::IsGivenUp(const MergeRequest& request, MemberId from) const {
  const PartitionMove* move = ring_->MoveOf(request.key.partition);
  return request.cause == MergeCause::kExchange && move != nullptr && move->step == MoveStep::kClosing &&
         std::find(move->others.begin(), move->others.end(), from) != move->others.end() &&
         !ring_->IsOwner(request.key.partition, from);
}

void Replica::HandlePeer(MemberId from, PeerRequest request, MonotonicTime deadline, PeerReplyFn reply) {
  if (impl_->Expired(deadline)) {
    reply(absl::DeadlineExceededError("the request's deadline had passed when it came"));
    return;
  }
  if (auto* scan = std::get_if<ScanRequest>(&request))
    return impl_->ServeScan(from, std::move(*scan), std::move(reply));
  const RecordKey* key = nullptr;
  LayoutEpoch epoch;
  Era era;
  if (auto* merge = std::get_if<MergeRequest>(&request)) {
    key = &merge->key;
    epoch = merge->epoch;
    era = merge->era;
  } else if (auto* read = std::get_if<ReadRequest>(&request)) {
    key = &read->key;
    epoch = read->epoch;
    era = read->era;
  } else if (auto* lease = std::get_if<LeaseRequest>(&request)) {
    key = &lease->key;
    epoch = lease->epoch;
  } else {
    reply(absl::InvalidArgumentError("this kind of request is not for a replica"));
    return;
  }
  absl::Status status = impl_->CheckKey(*key);
  if (status.ok()) status = impl_->Fence(key->partition, epoch);
  if (status.ok()) status = impl_->CheckNotBehind(key->partition, era);
  if (!status.ok()) {
    reply(std::move(status));
  } else if (auto* lease = std::get_if<LeaseRequest>(&request)) {
    reply(PeerReply(Lease(*lease)));
  } else if (auto* merge = std::get_if<MergeRequest>(&request)) {
    const bool given_up = impl_->IsGivenUp(*merge, from);
    impl_->Merge(std::move(*merge), AnswerPeer<MergeReply>(std::move(reply)), given_up);
  } else {
    auto& read = std::get<ReadRequest>(request);
    if (std::optional<ReadReply> same = impl_->AnswerByLeaf(read); same.has_value())
      return reply(PeerReply(*std::move(same)));
    auto answer = AnswerRead(read.known_digest, std::move(reply));
    if (read.for_exchange) {
      ReadStored(std::move(read.key), std::move(answer));
    } else {
      Read(std::move(read.key), std::move(answer));
    }
  }
}

}  // namespace henge
