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
    const Entry& entry = found->second;
    done(BaseRecord{entry.object, entry.mark, entry.batch == nullptr});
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

uint64_t ReplicaStore::Impl::HashOfBase(const RecordKey& key, Overlay::const_iterator overlaid) const {
  if (overlaid != overlay_.end()) return overlaid->second.hash;
  HENGE_CHECK(delivery_.key != nullptr && *delivery_.key == key);
  if (delivery_.object == nullptr) return 0;
  return RecordHash(engine_.tree_key(), key.bucket, key.key, *delivery_.object);
}

void ReplicaStore::Impl::NoteBroken(const RecordKey& key, const absl::Status& status) {
  if (broken_ && absl::IsDataLoss(status)) broken_(key);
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

ReplicaStore::Impl::Batch& ReplicaStore::Impl::OpenBatch() {
  if (batch_ != nullptr) return *batch_;
  batch_ = std::make_shared<Batch>();
  loop_.AtTurnEnd(TurnPhase::kCommit, [self = weak_from_this()] {
    if (auto alive = self.lock()) alive->FlushCommit();
  });
  return *batch_;
}

void ReplicaStore::Impl::Write(Object object, CommitItem item, DurableCallback durable, Caching caching) {
  Batch& batch = OpenBatch();
  if (durable) batch.waiting.push_back(std::move(durable));
  const RecordKey& key = item.key;
  written_(key, object);
  const bool delivered = delivery_.key != nullptr && *delivery_.key == key;
  const HashedKey hashed = delivered ? HashedKey(key, delivery_.key_hash) : HashedKey(key);
  auto found = overlay_.find(key, hashed.hash);
  uint64_t hash = 0;
  if (const ClusterId tree_key = engine_.tree_key(); tree_key != ClusterId{}) {
    if (!item.erase) hash = RecordHash(tree_key, key.bucket, key.key, item.record.object);
    item.leaf_delta = LeafDelta(HashOfBase(key, found), hash);
    item.leaf_from_scan = delivery_.broken && found == overlay_.end();
    item.keys.after = KeyKind::Of(object);
    // The copy that replaces an unreadable record most likely equals it.
    item.keys.before = item.leaf_from_scan       ? item.keys.after
                       : found == overlay_.end() ? delivery_.kind
                                                 : found->second.kind;
  }
  if (found == overlay_.end()) {
    if (delivered && delivery_.object != nullptr) item.replaced_bytes = key.key.size() + delivery_.object->size();
    found = overlay_.try_emplace(key).first;
  } else {
    item.replaced_bytes = found->second.bytes == 0 ? 0 : key.key.size() + found->second.bytes;
  }
  Entry& entry = found->second;
  entry.hash = hash;
  entry.bytes = item.record.object.size();
  entry.kind = item.keys.after;
  entry.object = std::move(object);
  entry.mark = item.record.mark;
  if (entry.batch == batch_) {
    // This write is based on the open batch's record of the key, so it replaces that record.
    CommitItem& replaced = batch.items[entry.index];
    replaced.record = std::move(item.record);
    replaced.follows_erase = replaced.follows_erase || replaced.erase;
    replaced.erase = item.erase;
    if (item.sync == Sync::kNow) replaced.sync = Sync::kNow;
    replaced.leaf_delta ^= item.leaf_delta;
    replaced.keys.after = item.keys.after;
    return;
  }
  entry.batch = batch_;
  entry.index = batch.items.size();
  entry.sequence = ++last_sequence_;
  batch.written.push_back(
      {&*found, hashed.hash, entry.sequence, delivered ? delivery_.place : RecordCache::kNoPlace, caching});
  batch.items.push_back(std::move(item));
}

// This store makes all writes of the key, in order, so none comes between the comparison and the commit.
void ReplicaStore::Impl::Erase(RecordKey key, uint64_t hash, Sync sync, EraseCallback done) {
  HENGE_CHECK(engine_.tree_key() != ClusterId{});
  if (HashOfBase(key, overlay_.find(key)) != hash) {
    done(false);
    return;
  }
  Write(Object(), {.key = std::move(key), .erase = true, .sync = sync},
        [done = std::move(done)](const absl::Status& status) mutable {
          done(status.ok() ? absl::StatusOr<bool>(true) : absl::StatusOr<bool>(status));
        });
}

// A write that the root doesn't show yet is still in the overlay.
void ReplicaStore::Impl::EraseListed(std::vector<ListedRecord> records, uint64_t root, EraseCallback done) {
  const auto in_use = [this](const ListedRecord& record) {
    const HashedKey key(record.key);
    return IsOverlaid(key) || IsOnDisk(key);
  };
  if (engine_.ReadRoot(records.front().key.partition) != root || std::ranges::any_of(records, in_use))
    return done(false);
  for (ListedRecord& record : records) {
    overlay_.emplace(record.key, Entry{.hash = record.hash, .kind = record.kind, .bytes = record.bytes});
    Write(Object(), {.key = std::move(record.key), .erase = true, .sync = Sync::kLater}, nullptr);
  }
  OpenBatch().waiting.emplace_back(
      [done = std::move(done)](const absl::Status& status) mutable { status.ok() ? done(true) : done(status); });
}

void ReplicaStore::Impl::DropLeaf(LeafId leaf, uint64_t hash, EraseCallback done) {
  dropped_.insert(leaf);
  engine_.DropLeaf(leaf, hash, loop_,
                   [self = weak_from_this(), done = std::move(done)](absl::StatusOr<bool> dropped) mutable {
                     if (auto alive = self.lock()) done(std::move(dropped));
                   });
}

void ReplicaStore::Impl::FlushCommit() {
  std::shared_ptr<Batch> batch = std::exchange(batch_, nullptr);
  std::vector<CommitItem> items = std::exchange(batch->items, {});
  engine_.Commit(std::move(items), loop_,
                 [self = weak_from_this(), batch](const absl::Status& status, std::vector<CommitItem> written) {
                   if (auto alive = self.lock()) alive->OnCommitted(*batch, status, std::move(written));
                 });
}

void ReplicaStore::Impl::OnCommitted(Batch& batch, const absl::Status& status, std::vector<CommitItem> items) {
  if (status.ok()) {
    HENGE_CHECK(items.size() == batch.written.size());
    for (size_t i = 0; i < items.size(); ++i) {
      const Batch::Written& written = batch.written[i];
      Entry& entry = written.entry->second;
      const HashedKey key(written.entry->first, written.key_hash);
      if (entry.sequence != written.sequence) {
        cache_.Erase(key);  // the cached record is out of date, and this one is about to be
        continue;
      }
      entry.batch = nullptr;
      if (items[i].erase || (written.caching == Caching::kIfCached && written.last_seen == RecordCache::kNoPlace)) {
        cache_.Erase(key);
      } else {
        cache_.Put(key, std::move(items[i].record), written.last_seen);
      }
      if (entry.holds == 0 && !IsOnDisk(key)) overlay_.erase(overlay_.find(key.key, key.hash));
    }
    for (const CommitItem& item : items) changed_(item.key, item.erase);
  }
  for (DurableCallback& durable : batch.waiting) durable(status);
}

void ReplicaStore::Impl::AwaitDurable(const RecordKey& key, DurableCallback durable) {
  absl::Status health = engine_.health();
  auto found = overlay_.find(key);
  if (!health.ok() || found == overlay_.end() || found->second.batch == nullptr) {
    durable(std::move(health));
    return;
  }
  found->second.batch->waiting.push_back(std::move(durable));
}

void ReplicaStore::Impl::RestIfIdle() {
  if (!std::exchange(used_, false)) EmptyCache();
}

void ReplicaStore::Impl::EmptyCache() {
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

void ReplicaStore::Write(RecordKey key, Object object, std::string encoded, std::optional<Mark> mark, int64_t now_ms,
                         DurableCallback durable, Caching caching) {
  impl_->Write(std::move(object), {.key = std::move(key), .record = {std::move(encoded), mark, now_ms}},
               std::move(durable), caching);
}

void ReplicaStore::Erase(RecordKey key, uint64_t hash, Sync sync, EraseCallback done) {
  RecordKey wanted = key;
  ReadBase(std::move(wanted), [impl = impl_.get(), key = std::move(key), hash, sync,
                               done = std::move(done)](const absl::StatusOr<BaseRecord>& base) mutable {
    if (base.ok()) {
      impl->Erase(std::move(key), hash, sync, std::move(done));
    } else {
      done(base.status());
    }
  });
}

void ReplicaStore::EraseListed(std::vector<ListedRecord> records, uint64_t root, EraseCallback done) {
  impl_->EraseListed(std::move(records), root, std::move(done));
}

void ReplicaStore::DropLeaf(LeafId leaf, uint64_t hash, EraseCallback done) {
  impl_->DropLeaf(leaf, hash, std::move(done));
}

void ReplicaStore::AwaitDurable(const RecordKey& key, DurableCallback durable) {
  impl_->AwaitDurable(key, std::move(durable));
}

void ReplicaStore::RestIfIdle() { impl_->RestIfIdle(); }

void ReplicaStore::OnBroken(BrokenCallback broken) { impl_->OnBroken(std::move(broken)); }

void ReplicaStore::OnChanged(ChangedCallback changed) { impl_->OnChanged(std::move(changed)); }

void ReplicaStore::OnWrite(WriteCallback written) { impl_->OnWrite(std::move(written)); }

size_t ReplicaStore::overlay_size() const { return impl_->overlay_size(); }

}  // namespace henge
