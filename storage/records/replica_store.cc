#include "storage/records/replica_store.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "core/base/check.h"
#include "core/model/trees/merkle.h"
#include "storage/records/replica_store_impl.h"

namespace henge {
namespace {

// About a millisecond's work.
constexpr size_t kRecordsPerSlice = 512;

}  // namespace

ListedRecord ListedRecord::Of(ClusterId tree_key, RecordKey key, const StoredRecord& stored) {
  const uint64_t hash = RecordHash(tree_key, key.bucket, key.key, stored.object);
  const absl::StatusOr<Object> object = Object::Decode(stored.object);
  return {std::move(key), hash, object.ok() ? KeyKind::Of(*object) : KeyKind::Dead(), stored.object.size()};
}

void ReplicaStore::Impl::Refuse(Request& request, const absl::Status& status) {
  if (request.read) {
    request.read(status);
  } else {
    request.base(status);
  }
}

ReplicaStore::Impl::Seen ReplicaStore::Impl::SeenIn(const StoreEngine::ReadResult& result) {
  if (!result.ok()) return {.status = result.status()};
  return {.record = result->has_value() ? &**result : nullptr};
}

StoreEngine::ReadResult ReplicaStore::Impl::CopyOf(const Seen& seen) {
  if (!seen.status.ok()) return seen.status;
  if (seen.record == nullptr) return std::nullopt;
  return *seen.record;
}

void ReplicaStore::Impl::Enqueue(Request request) {
  used_ = true;
  requests_.push_back(std::move(request));
  if (requests_.size() > 1) return;
  loop_.AtTurnEnd(TurnPhase::kRead, [self = weak_from_this()] {
    if (auto alive = self.lock()) alive->FlushReads();
  });
}

bool ReplicaStore::Impl::NeedsStore(const Request& request) const {
  if (request.read) return true;
  return !IsOverlaid(KeyOf(request)) && !IsOnDisk(KeyOf(request));
}

void ReplicaStore::Impl::Prefetch(const std::vector<Request>& requests) const {
  absl::InlinedVector<size_t, Batch::kItemsUsual> hashes;
  for (const Request& request : requests) hashes.push_back(KeyOf(request).hash);
  cache_.Prefetch(hashes);
}

// The cache takes new records only after all answers are delivered, because these point into the cache.
void ReplicaStore::Impl::FlushReads() {
  std::vector<Request> requests = std::exchange(requests_, {});
  requests_.reserve(std::min(2 * requests.size(), kRecordsPerSlice));
  if (absl::Status health = engine_.health(); !health.ok()) {
    for (Request& request : requests) Refuse(request, health);
    return;
  }
  Park(&requests);
  Prefetch(requests);
  std::vector<Seen> seen(requests.size());
  std::vector<const RecordKey*> keys;
  std::vector<size_t> asked;  // the index in `requests` of each key
  for (size_t i = 0; i < requests.size(); ++i) {
    if (!NeedsStore(requests[i])) continue;
    if (MayBeCached(requests[i].key)) seen[i].record = cache_.Find(KeyOf(requests[i]), &seen[i].place);
    if (seen[i].record != nullptr) continue;
    asked.push_back(i);
    keys.push_back(&requests[i].key);
  }
  std::vector<StoreEngine::ReadResult> results;
  if (!keys.empty()) results = engine_.ReadCached(keys);
  for (size_t i = 0; i < results.size(); ++i) seen[asked[i]] = SeenIn(results[i]);
  std::vector<Request> misses;
  for (size_t i = 0; i < requests.size(); ++i) Deliver(&requests[i], seen[i], &misses);
  for (size_t i = 0; i < results.size(); ++i) Remember(KeyOf(requests[asked[i]]), std::move(results[i]));
  if (!misses.empty()) StartDiskReads(std::move(misses));
}

// Caches a record that ReadCached returned, unless the key is being written. The result may then be the old record or
// the new one, and OnCommitted caches the new one. Results of disk reads are never cached, because the key may have
// been written meanwhile.
void ReplicaStore::Impl::Remember(HashedKey key, StoreEngine::ReadResult result) {
  if (result.ok() && result->has_value() && !IsOverlaid(key)) cache_.Put(key, **std::move(result));
}

// Moves the callback out of `request`, or the whole request if it is a miss.
void ReplicaStore::Impl::Deliver(Request* request, const Seen& seen, std::vector<Request>* misses) {
  const bool overlaid = request->base && IsOverlaid(KeyOf(*request));
  if (request->base && !overlaid && IsOnDisk(KeyOf(*request))) {
    disk_reads_.find(request->key)->second.push_back(std::move(request->base));
    return;
  }
  if (!overlaid && absl::IsUnavailable(seen.status)) {
    misses->push_back(std::move(*request));
  } else if (request->read) {
    if (!seen.status.ok()) NoteBroken(request->key, seen.status);
    request->read(CopyOf(seen));
  } else {
    DeliverBase(KeyOf(*request), std::move(request->base), seen);
  }
}

// Searches the overlay only now, because an earlier callback of this turn may have written the key. That record is then
// the base of this one (P5).
void ReplicaStore::Impl::DeliverBase(HashedKey key, BaseCallback done, const Seen& seen) {
  delivery_ = {&key.key, key.hash};
  if (auto found = overlay_.find(key.key, key.hash); found != overlay_.end()) {
    done(found->second.AsBase());
  } else if (!seen.status.ok()) {
    NoteBroken(key.key, seen.status);
    delivery_.broken = absl::IsDataLoss(seen.status);
    done(seen.status);
  } else if (seen.record == nullptr) {
    done(BaseRecord{});
  } else {
    delivery_.object = &seen.record->object;
    delivery_.place = seen.place;
    absl::StatusOr<Object> object = Object::Decode(seen.record->object);
    if (object.ok()) {
      delivery_.kind = KeyKind::Of(*object);
      done(BaseRecord{*std::move(object), seen.record->mark, true});
    } else {
      // The bytes match their checksum, so the leaf contains their hash.
      delivery_.kind = KeyKind::Dead();
      NoteBroken(key.key, object.status());
      done(object.status());
    }
  }
  delivery_ = {};
}

RecordSummary ReplicaStore::Impl::SummaryOfBase(const RecordKey& key, Overlay::const_iterator overlaid) const {
  if (overlaid != overlay_.end()) return overlaid->second.summary;
  const bool delivered = delivery_.key != nullptr && *delivery_.key == key;
  const ClusterId tree_key = engine_.tree_key();
  HENGE_CHECK(delivered || tree_key == ClusterId{});
  if (!delivered || delivery_.object == nullptr) return {};
  const auto bytes = static_cast<uint32_t>(delivery_.object->size());
  if (tree_key == ClusterId{}) return {.bytes = bytes};
  return {RecordHash(tree_key, key.bucket, key.key, *delivery_.object), delivery_.kind, bytes};
}

void ReplicaStore::Impl::NoteBroken(const RecordKey& key, const absl::Status& status) {
  if (!absl::IsDataLoss(status)) return;
  damaged_.set(key.partition.value());
  if (broken_) broken_(key);
}

void ReplicaStore::Impl::StartDiskReads(std::vector<Request> misses) {
  std::vector<Request> asking;
  for (Request& request : misses) {
    if (request.base) {
      auto [pending, is_first] = disk_reads_.try_emplace(request.key);
      pending->second.push_back(std::move(request.base));
      if (!is_first) continue;
    }
    asking.push_back(std::move(request));
  }
  from_disk_.Start(std::move(asking), weak_from_this());
}

void ReplicaStore::Impl::OnDiskRead(Request request, StoreEngine::ReadResult result) {
  if (request.read) {
    absl::Status health = engine_.health();
    if (health.ok() && !result.ok()) NoteBroken(request.key, result.status());
    request.read(health.ok() ? std::move(result) : StoreEngine::ReadResult(std::move(health)));
    return;
  }
  auto pending = disk_reads_.extract(request.key);
  HENGE_CHECK(!pending.empty());
  for (BaseCallback& base : pending.mapped()) {
    if (absl::Status health = engine_.health(); !health.ok()) {
      base(std::move(health));
    } else {
      DeliverBase(KeyOf(request), std::move(base), SeenIn(result));
    }
  }
  auto entry = overlay_.find(request.key);
  if (entry != overlay_.end() && entry->second.batch == nullptr && entry->second.holds == 0) overlay_.erase(entry);
}

void ReplicaStore::Impl::RestIfIdle() {
  if (!std::exchange(used_, false)) EmptyCache();
}

void ReplicaStore::Impl::EmptyCache() {
  if (!used_) spare_entries_.clear();
  if (used_ || !cache_.Shrink(kRecordsPerSlice)) return;
  // A timer that is due runs in the next turn. Posts would run in this one, a thousand of them.
  loop_.RunAt(MonotonicTime(), [self = weak_from_this()] {
    if (auto alive = self.lock()) alive->EmptyCache();
  });
}

ReplicaStore::ReplicaStore(StoreEngine& engine, Executor& loop, size_t cache_bytes)
    : impl_(std::make_shared<Impl>(engine, loop, cache_bytes)) {}

ReplicaStore::~ReplicaStore() = default;

void ReplicaStore::Read(RecordKey key, ReadCallback done) {
  const size_t hash = HashedKey(key).hash;
  impl_->Enqueue({std::move(key), hash, std::move(done), nullptr});
}

void ReplicaStore::ReadBase(RecordKey key, BaseCallback done) {
  const size_t hash = HashedKey(key).hash;
  impl_->Enqueue({std::move(key), hash, nullptr, std::move(done)});
}

void ReplicaStore::RestIfIdle() { impl_->RestIfIdle(); }

void ReplicaStore::OnBroken(BrokenCallback broken) { impl_->OnBroken(std::move(broken)); }

void ReplicaStore::OnChanged(ChangedCallback changed) { impl_->OnChanged(std::move(changed)); }

void ReplicaStore::OnWrite(WriteCallback written) { impl_->OnWrite(std::move(written)); }

size_t ReplicaStore::overlay_size() const { return impl_->overlay_size(); }

}  // namespace henge
