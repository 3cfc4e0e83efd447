#include "storage/records/replica_store.h"

#include <set>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/container/node_hash_map.h"
#include "core/base/check.h"
#include "core/model/ring/slot.h"
#include "core/model/trees/merkle.h"
#include "storage/records/disk_reads.h"
#include "storage/records/record_cache.h"

namespace henge {
namespace {

// About a millisecond's work.
constexpr size_t kRecordsPerSlice = 512;

struct Batch;

// The newest record of a key: not durable yet, or durable while a disk read of the key is still outstanding. An erased
// record is an empty object.
struct Entry {
  Object object;
  std::optional<Mark> mark;
  std::shared_ptr<Batch> batch;  // the batch that makes it durable; null once it is
  size_t index = 0;              // of its item in `batch`, while that is open
  uint64_t sequence = 0;
  uint64_t hash = 0;  // RecordHash, if the engine keeps trees; 0 if erased
  KeyKind kind;       // of `object`, for the key counts
  size_t bytes = 0;   // of `object`, encoded
};

// A node map, because batches point at its entries.
using Overlay = absl::node_hash_map<RecordKey, Entry>;

// The writes of one turn on their way to the disk, and the callbacks that wait for them.
struct Batch {
  struct Written {
    Overlay::value_type* entry;  // lives at least until its newest batch has ended, and batches end in order
    size_t key_hash;
    uint64_t sequence;
    RecordCache::Place last_seen;  // of the record that it replaces
  };
  Batch() {
    items.reserve(kItemsUsual);
    written.reserve(kItemsUsual);
    waiting.reserve(kItemsUsual);
  }
  static constexpr size_t kItemsUsual = 16;

  std::vector<CommitItem> items;
  std::vector<Written> written;  // written[i] belongs to items[i]
  std::vector<ReplicaStore::DurableCallback> waiting;
};

// One of the two callbacks is set.
struct Request {
  RecordKey key;
  size_t key_hash;
  ReplicaStore::ReadCallback read;
  ReplicaStore::BaseCallback base;
};

void Refuse(Request& request, const absl::Status& status) {
  if (request.read) {
    request.read(status);
  } else {
    request.base(status);
  }
}

HashedKey KeyOf(const Request& request) { return {request.key, request.key_hash}; }

// The store's answer for a key, not copied yet.
struct Seen {
  absl::Status status;
  const StoredRecord* record = nullptr;  // null: absent, or `status` says why it isn't known
  RecordCache::Place place = RecordCache::kNoPlace;
};

Seen SeenIn(const StoreEngine::ReadResult& result) {
  if (!result.ok()) return {.status = result.status()};
  return {.record = result->has_value() ? &**result : nullptr};
}

StoreEngine::ReadResult CopyOf(const Seen& seen) {
  if (!seen.status.ok()) return seen.status;
  if (seen.record == nullptr) return std::nullopt;
  return *seen.record;
}

}  // namespace

// Callbacks in the engine and on the loop hold only a weak pointer, so that a late answer does nothing.
class ReplicaStore::Impl : public std::enable_shared_from_this<ReplicaStore::Impl> {
 public:
  Impl(StoreEngine& engine, Executor& loop, size_t cache_bytes) : engine_(engine), loop_(loop), cache_(cache_bytes) {}

  void Enqueue(Request request);
  // Makes `object` the newest record of the item's key. The item's part in the leaf is filled in here.
  void Write(Object object, CommitItem item, DurableCallback durable);
  void Erase(RecordKey key, uint64_t hash, Sync sync, EraseCallback done);
  void DropLeaf(LeafId leaf, uint64_t hash, EraseCallback done);
  void AwaitDurable(const RecordKey& key, DurableCallback durable);
  void OnBroken(BrokenCallback broken) { broken_ = std::move(broken); }
  void OnChanged(ChangedCallback changed) { changed_ = std::move(changed); }
  void RestIfIdle();
  size_t overlay_size() const { return overlay_.size(); }

 private:
  void EmptyCache();
  void NoteBroken(const RecordKey& key, const absl::Status& status);
  void Prefetch(const std::vector<Request>& requests) const;
  void FlushReads();
  bool NeedsStore(const Request& request) const;
  bool MayBeCached(const RecordKey& key) const {
    return dropped_.empty() || !dropped_.contains(LeafId{key.partition, SegmentOf(key.bucket, key.key)});
  }
  bool IsOverlaid(HashedKey key) const { return overlay_.find(key.key, key.hash) != overlay_.end(); }
  bool IsOnDisk(HashedKey key) const {
    return !disk_reads_.empty() && disk_reads_.find(key.key, key.hash) != disk_reads_.end();
  }
  void Remember(HashedKey key, StoreEngine::ReadResult result);
  void Deliver(Request* request, const Seen& seen, std::vector<Request>* misses);
  void DeliverBase(HashedKey key, BaseCallback done, const Seen& seen);
  void StartDiskReads(std::vector<Request> misses);
  void OnDiskRead(Request request, StoreEngine::ReadResult result);

  // RecordHash of the newest record of `key`, whose base is being delivered; 0 if there is none. `overlaid` is its
  // place in the overlay.
  uint64_t HashOfBase(const RecordKey& key, Overlay::const_iterator overlaid) const;

  Batch& OpenBatch();
  void FlushCommit();
  void OnCommitted(Batch& batch, const absl::Status& status, std::vector<CommitItem> items);

  StoreEngine& engine_;
  Executor& loop_;
  RecordCache cache_;
  DiskReads<Request> from_disk_{engine_, loop_, [this](Request request, StoreEngine::ReadResult result) {
                                  OnDiskRead(std::move(request), std::move(result));
                                }};
  std::set<LeafId> dropped_;  // the cache may hold records of them that are gone
  bool used_ = false;         // since the last RestIfIdle()
  Overlay overlay_;
  // Keys whose base is being read from the disk, with the waiting callbacks in order. While a key is here, its entry
  // stays in the overlay (invariant 2).
  absl::flat_hash_map<RecordKey, std::vector<BaseCallback>> disk_reads_;
  std::vector<Request> requests_;  // of this turn
  std::shared_ptr<Batch> batch_;   // of this turn
  uint64_t last_sequence_ = 0;
  // The stored record that the running ReadBase callback got as its base; `object` is null if there is none. It is
  // hashed only if the callback replaces it.
  struct Delivery {
    const RecordKey* key = nullptr;
    size_t key_hash = 0;
    const std::string* object = nullptr;
    RecordCache::Place place = RecordCache::kNoPlace;
    bool broken = false;  // there is a record, but it can't be read
    KeyKind kind;
  };
  Delivery delivery_;
  BrokenCallback broken_;
  ChangedCallback changed_ = [](const RecordKey&, bool) {};
};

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
  if (entry != overlay_.end() && entry->second.batch == nullptr) overlay_.erase(entry);
}

Batch& ReplicaStore::Impl::OpenBatch() {
  if (batch_ != nullptr) return *batch_;
  batch_ = std::make_shared<Batch>();
  loop_.AtTurnEnd(TurnPhase::kCommit, [self = weak_from_this()] {
    if (auto alive = self.lock()) alive->FlushCommit();
  });
  return *batch_;
}

void ReplicaStore::Impl::Write(Object object, CommitItem item, DurableCallback durable) {
  Batch& batch = OpenBatch();
  batch.waiting.push_back(std::move(durable));
  const RecordKey& key = item.key;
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
    item.replaced_bytes = key.key.size() + found->second.bytes;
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
  batch.written.push_back({&*found, hashed.hash, entry.sequence, delivered ? delivery_.place : RecordCache::kNoPlace});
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
      if (items[i].erase) {
        cache_.Erase(key);
      } else {
        cache_.Put(key, std::move(items[i].record), written.last_seen);
      }
      if (!IsOnDisk(key)) overlay_.erase(overlay_.find(key.key, key.hash));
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
                         DurableCallback durable) {
  impl_->Write(std::move(object), {.key = std::move(key), .record = {std::move(encoded), mark, now_ms}},
               std::move(durable));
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

void ReplicaStore::DropLeaf(LeafId leaf, uint64_t hash, EraseCallback done) {
  impl_->DropLeaf(leaf, hash, std::move(done));
}

void ReplicaStore::AwaitDurable(const RecordKey& key, DurableCallback durable) {
  impl_->AwaitDurable(key, std::move(durable));
}

void ReplicaStore::RestIfIdle() { impl_->RestIfIdle(); }

void ReplicaStore::OnBroken(BrokenCallback broken) { impl_->OnBroken(std::move(broken)); }

void ReplicaStore::OnChanged(ChangedCallback changed) { impl_->OnChanged(std::move(changed)); }

size_t ReplicaStore::overlay_size() const { return impl_->overlay_size(); }

}  // namespace henge
