// The implementation of ReplicaStore. Internal to storage/records/replica_store*.cc.
#pragma once

#include <bitset>
#include <cstdint>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/container/node_hash_map.h"
#include "core/base/partition_table.h"
#include "core/model/ring/slot.h"
#include "storage/records/disk_reads.h"
#include "storage/records/record_cache.h"
#include "storage/records/replica_store.h"

namespace henge {

// Callbacks in the engine and on the loop hold only a weak pointer, so that a late answer does nothing.
class ReplicaStore::Impl : public std::enable_shared_from_this<ReplicaStore::Impl> {
 public:
  struct Batch;

  // The newest record of a key, in the overlay (the in-memory map of recent writes). The entry exists until the record
  // is durable, and longer while HoldBases pins it or a disk read of the key is outstanding. An erased record is an
  // empty object.
  struct Entry {
    Object object;
    std::string undecoded;  // If not empty, the encoded object. AsBase decodes it into `object` on demand.
    std::optional<Mark> mark;
    std::shared_ptr<Batch> batch;  // The batch that makes the record durable; null once it is durable.
    size_t index = 0;              // The index of the record's item in `batch`, while the batch is open.
    uint64_t sequence = 0;
    RecordSummary summary;
    uint32_t holds = 0;  // How many calls of HoldBases keep this entry in the overlay.

    BaseRecord AsBase();
  };

  // A node map, because batches point at its entries.
  using Overlay = absl::node_hash_map<RecordKey, Entry>;

  // The writes of one turn of the event loop on their way to the disk, and the callbacks that wait for them.
  struct Batch {
    struct Written {
      // The key's entry in the overlay. It stays valid until the last batch that writes the key has ended. Batches end
      // in order.
      Overlay::value_type* entry;
      size_t key_hash;
      uint64_t sequence;
      RecordCache::Place last_seen;  // Where the cache had the record that this write replaces.
      Caching caching;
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

  // A queued read of one key. Exactly one of the two callbacks is set.
  struct Request {
    RecordKey key;
    size_t key_hash;
    ReplicaStore::ReadCallback read;
    ReplicaStore::BaseCallback base;
  };

  // The result of looking a key up. It points to the record instead of copying it.
  struct Seen {
    absl::Status status;
    const StoredRecord* record = nullptr;  // Null if the record is absent, or if `status` is an error.
    RecordCache::Place place = RecordCache::kNoPlace;
  };

  Impl(StoreEngine& engine, Executor& loop, size_t cache_bytes) : engine_(engine), loop_(loop), cache_(cache_bytes) {}

  void Enqueue(Request request);
  // Makes `object` the newest record of the item's key, and fills in the item's change to its Merkle leaf.
  RecordChange Write(Object object, CommitItem item, DurableCallback durable, Caching caching = Caching::kAlways);
  std::optional<uint64_t> NewestRoot(PartitionId partition) const;
  // Replaces the record that `before` describes, without reading it. If `object` is nullopt, the overlay keeps the
  // item's bytes undecoded.
  Overwritten WriteOver(const RecordSummary& before, std::optional<Object> object, KeyKind kind, CommitItem item,
                        DurableCallback durable);
  void EraseListed(std::vector<ListedRecord> records, uint64_t root, EraseCallback done);
  void Erase(RecordKey key, uint64_t hash, Sync sync, EraseCallback done);
  void DropLeaf(LeafId leaf, uint64_t hash, EraseCallback done);
  void Ingest(std::vector<TableRecord> records, int64_t now_ms, StoreEngine::TableDone done);
  void DropPartition(WholePartition whole, std::vector<RecordKey> announced, EraseCallback done);
  bool IsDamaged(PartitionId partition) const { return damaged_[partition.value()]; }
  bool IsIngesting() const { return in_table_.any(); }
  std::optional<uint64_t> DurableLeaf(const RecordKey& key) const;
  bool IsLeafSettled(LeafId leaf, uint64_t hash) const;
  void AwaitDurable(const RecordKey& key, DurableCallback durable);
  void OnBroken(BrokenCallback broken) { broken_ = std::move(broken); }
  void OnChanged(ChangedCallback changed) { changed_ = std::move(changed); }
  void OnWrite(WriteCallback written) { written_ = std::move(written); }
  void OnCommit(CommitCallback committing) { committing_ = std::move(committing); }
  void SetArriving(bool arriving) { arriving_ = arriving; }
  void Hurry() {
    if (batch_ != nullptr && !batch_->items.empty()) batch_->items.front().urgent = true;
  }
  void HoldBases(std::vector<RecordKey> keys, BasesCallback done);
  void RestIfIdle();
  size_t overlay_size() const { return overlay_.size(); }

 private:
  static void Refuse(Request& request, const absl::Status& status);
  static HashedKey KeyOf(const Request& request) { return {request.key, request.key_hash}; }
  static Seen SeenIn(const StoreEngine::ReadResult& result);
  static StoreEngine::ReadResult CopyOf(const Seen& seen);

  void EmptyCache();
  void NoteBroken(const RecordKey& key, const absl::Status& status);
  void Prefetch(const std::vector<Request>& requests) const;
  void FlushReads();
  bool NeedsStore(const Request& request) const;
  // Returns whether the engine is ingesting a table file into the partition, or dropping the partition. Both change
  // records without going through this store's write batches.
  bool IsReplaced(PartitionId partition) const { return in_table_[partition.value()] || dropping_[partition.value()]; }
  // Moves to `parked_` each request that reads a record in order to modify it, if the ingestion of a table file or the
  // drop of a partition may be changing that record.
  void Park(std::vector<Request>* requests);
  void Unpark();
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

  // Finds or creates the key's entry in the overlay. Returns the entry, and whether it is new.
  std::pair<Overlay::iterator, bool> EnterOverlay(HashedKey key);
  void LeaveOverlay(HashedKey key);

  // Summarizes the newest record of `key`. That is the overlay's entry at `overlaid` if there is one, and otherwise the
  // stored record that the running ReadBase callback has received.
  RecordSummary SummaryOfBase(const RecordKey& key, Overlay::const_iterator overlaid) const;
  // Adds `item` to the open batch as the key's new record. Updates the summary in the key's overlay entry, which until
  // now describes the replaced record.
  void AddItem(Batch::Written written, KeyKind kind, CommitItem item, DurableCallback durable);

  // Pins `base`, the record that the running ReadBase callback has received, in the overlay until Release().
  Overlay::value_type* Hold(BaseRecord base);
  void Release(Overlay::value_type* held);

  Batch& OpenBatch();
  void FlushCommit();
  void OnCommitted(Batch& batch, const absl::Status& status, std::vector<CommitItem> items);

  StoreEngine& engine_;
  Executor& loop_;
  RecordCache cache_;
  DiskReads<Request> from_disk_{engine_, loop_, [this](Request request, StoreEngine::ReadResult result) {
                                  OnDiskRead(std::move(request), std::move(result));
                                }};
  // The Merkle leaves whose records DropLeaf has deleted. The cache may still hold those records.
  std::set<LeafId> dropped_;
  std::bitset<kPartitionCount> damaged_;    // The partitions whose Merkle trees may not match their records.
  std::bitset<kPartitionCount> in_table_;   // the partitions of the table that is being ingested
  absl::flat_hash_set<size_t> table_keys_;  // The hashes of the keys in the table file that is being ingested.
  std::bitset<kPartitionCount> dropping_;
  std::vector<Request> parked_;
  PartitionTable<uint64_t> open_deltas_;  // What the open batch XORs into each partition's Merkle root.
  bool used_ = false;                     // The store was used since the last RestIfIdle().
  Overlay overlay_;
  std::vector<Overlay::node_type> spare_entries_;  // Overlay nodes kept for reuse, with their strings' capacity.
  // The keys whose record ReadBase is reading from the disk, each with its waiting callbacks in order. While a key is
  // here, its entry stays in the overlay, because the disk read may return an older record (invariant 2 in
  // replica_store.h).
  absl::flat_hash_map<RecordKey, std::vector<BaseCallback>> disk_reads_;
  std::vector<Request> requests_;  // The reads queued in this turn.
  std::shared_ptr<Batch> batch_;   // The open batch of this turn; null until a write needs it.
  uint64_t last_sequence_ = 0;
  // Describes the stored record that the running ReadBase callback got as its base. `object` is null if the key has no
  // record. The record is hashed only if the callback replaces it.
  struct Delivery {
    const RecordKey* key = nullptr;
    size_t key_hash = 0;
    const std::string* object = nullptr;
    RecordCache::Place place = RecordCache::kNoPlace;
    bool broken = false;  // The key has a record, but it is unreadable.
    KeyKind kind;
  };
  Delivery delivery_;
  bool arriving_ = false;
  BrokenCallback broken_;
  CommitCallback committing_;
  ChangedCallback changed_ = [](const RecordKey&, bool) {};
  WriteCallback written_ = [](const RecordKey&, const Object&) {};
};

}  // namespace henge
