// The writes and erasures of a ReplicaStore. Each joins the write batch of the event loop's current turn, and stays in
// an in-memory map (the overlay) until it is durable.
#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/model/trees/merkle.h"
#include "storage/records/replica_store_impl.h"

namespace henge {
namespace {

// These bound the overlay nodes that are kept for reuse to about 2 MiB per shard.
constexpr size_t kSpareEntriesMax = 2048;
constexpr size_t kSpareEntryBytesMax = 768;

}  // namespace

// Undecodable bytes become an empty object. That is safe: they hold no version that a merge could lose.
BaseRecord ReplicaStore::Impl::Entry::AsBase() {
  if (!undecoded.empty()) object = Object::Decode(std::exchange(undecoded, {})).value_or(Object());
  return {object, mark, batch == nullptr};
}

ReplicaStore::Impl::Batch& ReplicaStore::Impl::OpenBatch() {
  if (batch_ != nullptr) return *batch_;
  batch_ = std::make_shared<Batch>();
  loop_.AtTurnEnd(TurnPhase::kCommit, [self = weak_from_this()] {
    if (auto alive = self.lock()) alive->FlushCommit();
  });
  return *batch_;
}

std::pair<ReplicaStore::Impl::Overlay::iterator, bool> ReplicaStore::Impl::EnterOverlay(HashedKey key) {
  if (spare_entries_.empty()) return overlay_.try_emplace(key.key);
  if (const auto found = overlay_.find(key.key, key.hash); found != overlay_.end()) return {found, false};
  Overlay::node_type spare = std::move(spare_entries_.back());
  spare_entries_.pop_back();
  spare.key() = key.key;
  return {overlay_.insert(std::move(spare)).position, true};
}

void ReplicaStore::Impl::LeaveOverlay(HashedKey key) {
  Overlay::node_type spare = overlay_.extract(overlay_.find(key.key, key.hash));
  std::string bytes = std::move(spare.mapped().undecoded);
  const bool is_small = spare.key().key.capacity() + bytes.capacity() <= kSpareEntryBytesMax;
  if (!is_small || spare_entries_.size() == kSpareEntriesMax) return;
  bytes.clear();
  spare.mapped() = {.undecoded = std::move(bytes)};
  spare_entries_.push_back(std::move(spare));
}

RecordChange ReplicaStore::Impl::Write(Object object, CommitItem item, DurableCallback durable, Caching caching) {
  const RecordKey& key = item.key;
  written_(key, object);
  const bool delivered = delivery_.key != nullptr && *delivery_.key == key;
  const size_t key_hash = delivered ? delivery_.key_hash : HashedKey(key).hash;
  const KeyKind kind = KeyKind::Of(object);
  auto found = overlay_.find(key, key_hash);
  RecordSummary before = SummaryOfBase(key, found);
  if (found == overlay_.end()) {
    item.leaf_from_scan = delivery_.broken && engine_.tree_key() != ClusterId{};
    // The old record is unreadable, so its kind is unknown. Assume the kind of the new record, which is most likely
    // another replica's copy of the old one.
    if (item.leaf_from_scan) before.kind = kind;
    found = EnterOverlay({key, key_hash}).first;
    found->second.summary = before;
  }
  Entry& entry = found->second;
  entry.object = std::move(object);
  entry.undecoded.clear();
  const RecordCache::Place last_seen = delivered ? delivery_.place : RecordCache::kNoPlace;
  AddItem({&*found, key_hash, 0, last_seen, caching}, kind, std::move(item), std::move(durable));
  return {before, entry.summary};
}

std::optional<uint64_t> ReplicaStore::Impl::NewestRoot(PartitionId partition) const {
  if (damaged_[partition.value()] || IsReplaced(partition) || engine_.tree_key() == ClusterId{}) return std::nullopt;
  const std::optional<uint64_t> submitted = engine_.ReadNewestRoot(partition);
  const uint64_t* const open = open_deltas_.Find(partition);
  if (!submitted.has_value() || open == nullptr) return submitted;
  return *submitted ^ *open;
}

ReplicaStore::Overwritten ReplicaStore::Impl::WriteOver(const RecordSummary& before, std::optional<Object> object,
                                                        KeyKind kind, CommitItem item, DurableCallback durable) {
  HENGE_CHECK(!damaged_[item.key.partition.value()]);
  used_ = true;
  if (object.has_value()) written_(item.key, *object);
  const size_t key_hash = HashedKey(item.key).hash;
  const auto [found, is_new] = EnterOverlay({item.key, key_hash});
  Entry& entry = found->second;
  if (is_new) entry.summary = before;
  Caching caching = Caching::kAlways;
  if (object.has_value()) {
    entry.object = *std::move(object);
    entry.undecoded.clear();
  } else {
    entry.object = Object();
    entry.undecoded = item.record.object;
    caching = Caching::kIfCached;
  }
  item.unread = true;
  AddItem({&*found, key_hash, 0, RecordCache::kNoPlace, caching}, kind, std::move(item), std::move(durable));
  return {&found->first, entry.summary};
}

void ReplicaStore::Impl::AddItem(Batch::Written written, KeyKind kind, CommitItem item, DurableCallback durable) {
  Batch& batch = OpenBatch();
  if (durable) batch.waiting.push_back(std::move(durable));
  const RecordKey& key = item.key;
  Entry& entry = written.entry->second;
  RecordSummary after{.bytes = static_cast<uint32_t>(item.record.object.size())};
  if (const ClusterId tree_key = engine_.tree_key(); tree_key != ClusterId{}) {
    if (!item.erase) after.hash = RecordHash(tree_key, key.bucket, key.key, item.record.object);
    after.kind = kind;
  }
  const RecordSummary before = std::exchange(entry.summary, after);
  item.leaf_delta = LeafDelta(before.hash, after.hash);
  item.hash = after.hash;
  item.arrived = arriving_;
  item.keys = {before.kind, after.kind};
  item.replaced_bytes = before.bytes == 0 ? 0 : key.key.size() + before.bytes;
  open_deltas_[key.partition] ^= item.leaf_delta;
  entry.mark = item.record.mark;
  if (entry.batch == batch_) {
    // This write is based on the open batch's record of the key, so it replaces that record.
    CommitItem& replaced = batch.items[entry.index];
    replaced.record = std::move(item.record);
    replaced.follows_erase = replaced.follows_erase || replaced.erase;
    replaced.erase = item.erase;
    replaced.hash = item.hash;
    replaced.arrived = replaced.arrived && item.arrived;
    replaced.unread = replaced.unread && item.unread;
    if (item.sync == Sync::kNow) replaced.sync = Sync::kNow;
    replaced.leaf_delta ^= item.leaf_delta;
    replaced.keys.after = item.keys.after;
    return;
  }
  entry.batch = batch_;
  entry.index = batch.items.size();
  written.sequence = entry.sequence = ++last_sequence_;
  batch.written.push_back(written);
  batch.items.push_back(std::move(item));
}

// No write can come between the comparison of the hash and the commit: this store makes all writes of the key, in
// order.
void ReplicaStore::Impl::Erase(RecordKey key, uint64_t hash, Sync sync, EraseCallback done) {
  HENGE_CHECK(engine_.tree_key() != ClusterId{});
  if (SummaryOfBase(key, overlay_.find(key)).hash != hash) {
    done(false);
    return;
  }
  Write(Object(), {.key = std::move(key), .erase = true, .sync = sync},
        [done = std::move(done)](const absl::Status& status) mutable {
          done(status.ok() ? absl::StatusOr<bool>(true) : absl::StatusOr<bool>(status));
        });
}

// Detects any change to the records since they were listed. A committed write has changed the partition's Merkle root,
// and a write that is not yet committed is still in the overlay.
void ReplicaStore::Impl::EraseListed(std::vector<ListedRecord> records, uint64_t root, EraseCallback done) {
  HENGE_CHECK(!records.empty());
  const auto in_use = [this](const ListedRecord& record) {
    const HashedKey key(record.key);
    return IsOverlaid(key) || IsOnDisk(key);
  };
  if (engine_.ReadRoot(records.front().key.partition) != root || std::ranges::any_of(records, in_use))
    return done(false);
  for (ListedRecord& record : records) {
    overlay_.emplace(record.key, Entry{.summary = {record.hash, record.kind, static_cast<uint32_t>(record.bytes)}});
    Write(Object(), {.key = std::move(record.key), .erase = true, .sync = Sync::kLater}, nullptr);
  }
  OpenBatch().waiting.emplace_back(
      [done = std::move(done)](const absl::Status& status) mutable { status.ok() ? done(true) : done(status); });
}

void ReplicaStore::Impl::DropLeaf(LeafId leaf, uint64_t hash, EraseCallback done) {
  dropped_.insert(leaf);
  damaged_.set(leaf.partition.value());
  engine_.DropLeaf(leaf, hash, loop_,
                   [self = weak_from_this(), done = std::move(done)](absl::StatusOr<bool> dropped) mutable {
                     if (auto alive = self.lock()) done(std::move(dropped));
                   });
}

void ReplicaStore::Impl::FlushCommit() {
  HENGE_CHECK(batch_ != nullptr);
  std::shared_ptr<Batch> batch = std::exchange(batch_, nullptr);
  std::vector<CommitItem> items = std::exchange(batch->items, {});
  for (const CommitItem& item : items) open_deltas_[item.key.partition] = 0;
  if (committing_ && !items.empty()) committing_(items);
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
        // The cached record is stale. Don't cache this batch's record either: a later batch is about to replace it.
        cache_.Erase(key);
        continue;
      }
      entry.batch = nullptr;
      const bool is_wanted =
          items[i].read_soon || written.caching == Caching::kAlways || written.last_seen != RecordCache::kNoPlace;
      if (items[i].erase || !is_wanted) {
        cache_.Erase(key);
      } else {
        cache_.Put(key, std::move(items[i].record), written.last_seen);
      }
      if (entry.holds == 0 && !IsOnDisk(key)) LeaveOverlay(key);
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

RecordChange ReplicaStore::Write(RecordKey key, Object object, std::string encoded, std::optional<Mark> mark,
                                 int64_t now_ms, DurableCallback durable, Caching caching) {
  return impl_->Write(std::move(object), {.key = std::move(key), .record = {std::move(encoded), mark, now_ms}},
                      std::move(durable), caching);
}

void ReplicaStore::OnCommit(CommitCallback committing) { impl_->OnCommit(std::move(committing)); }

void ReplicaStore::SetArriving(bool arriving) { impl_->SetArriving(arriving); }

void ReplicaStore::Hurry() { impl_->Hurry(); }

std::optional<uint64_t> ReplicaStore::NewestRoot(PartitionId partition) const { return impl_->NewestRoot(partition); }

ReplicaStore::Overwritten ReplicaStore::WriteOver(const RecordSummary& before, RecordKey key, Object object,
                                                  std::string encoded, int64_t now_ms, DurableCallback durable) {
  const KeyKind kind = KeyKind::Of(object);
  return impl_->WriteOver(before, std::move(object), kind,
                          {.key = std::move(key), .record = {std::move(encoded), std::nullopt, now_ms}},
                          std::move(durable));
}

ReplicaStore::Overwritten ReplicaStore::WriteOver(const RecordSummary& before, RecordKey key, KeyKind kind,
                                                  std::string encoded, int64_t now_ms, DurableCallback durable) {
  return impl_->WriteOver(before, std::nullopt, kind,
                          {.key = std::move(key), .record = {std::move(encoded), std::nullopt, now_ms}},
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

void ReplicaStore::EraseListed(std::vector<ListedRecord> records, uint64_t root, EraseCallback done) {
  impl_->EraseListed(std::move(records), root, std::move(done));
}

void ReplicaStore::DropLeaf(LeafId leaf, uint64_t hash, EraseCallback done) {
  impl_->DropLeaf(leaf, hash, std::move(done));
}

void ReplicaStore::AwaitDurable(const RecordKey& key, DurableCallback durable) {
  impl_->AwaitDurable(key, std::move(durable));
}

}  // namespace henge
