// The records of one shard: those in the engine, and an overlay of records that are written but not yet durable (P5).
//
// Owned by the shard; used on its loop. The reads of one turn form one batch, and so do its writes.
//
// Callbacks of reads run at the turn's end, in TurnPhase::kRead and in the order of the calls. If the record must come
// from the disk, they run in a later turn. They never run inside Read() or ReadBase(), and may call this store again.
// After a failure of the engine, all calls return its sticky error, also those in progress. No callback runs after this
// object's end.
//
// Invariants:
//   1. ReadBase passes the newest local record to its callback;
//   2. a record leaves the overlay when it is durable, not held, and no disk read of its key is outstanding;
//   3. writes of one key become durable in the order of Write();
//   4. a record that is read from the cache is the newest durable one of its key, because only this object writes the
//      shard's records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/model/messages/messages.h"
#include "core/model/trees/merkle.h"
#include "core/model/versions/object.h"
#include "core/model/versions/record_summary.h"
#include "core/runtime/executor.h"
#include "storage/records/store_engine.h"

namespace henge {

// The newest local record, durable or not. `object` is empty if there is none, or if it was erased.
struct BaseRecord {
  Object object;
  std::optional<Mark> mark;
  bool durable = true;
};

// A summary of a scanned record. With it, the store erases the record without a second read.
struct ListedRecord {
  static ListedRecord Of(ClusterId tree_key, RecordKey key, const StoredRecord& stored);

  RecordKey key;
  uint64_t hash = 0;
  KeyKind kind;
  size_t bytes = 0;
};

// The records of a key before and after a write. Only an engine that maintains trees fills in hashes and kinds.
struct RecordChange {
  RecordSummary before;
  RecordSummary after;
};

// Whether a written record goes into the cache. Copies of whole partitions would push out what clients use.
enum class Caching : uint8_t { kAlways, kIfCached };

class ReplicaStore {
 public:
  // Keeps up to `cache_bytes` of durable records in memory (record_cache.h).
  ReplicaStore(StoreEngine& engine, Executor& loop, size_t cache_bytes = 0);
  ~ReplicaStore();
  ReplicaStore(const ReplicaStore&) = delete;
  ReplicaStore& operator=(const ReplicaStore&) = delete;

  // `broken` runs for each record that a caller asked for and that could not be read, before the caller's own callback.
  // Set once.
  using BrokenCallback = absl::AnyInvocable<void(const RecordKey&)>;
  void OnBroken(BrokenCallback broken);

  // `changed` runs for each record whose write or erasure has become durable, before the writer's own callback. Set
  // once.
  using ChangedCallback = absl::AnyInvocable<void(const RecordKey&, bool erased)>;
  void OnChanged(ChangedCallback changed);

  // `written` runs inside each write, with the new record, which is empty for an erasure. It must not call this store.
  // Set once.
  using WriteCallback = absl::AnyInvocable<void(const RecordKey&, const Object&)>;
  void OnWrite(WriteCallback written);

  // `committing` runs for each batch before it goes to the engine. It may give the first item notes, and set
  // `read_soon` in any. It must not call this store. Set once.
  using CommitCallback = absl::AnyInvocable<void(std::span<CommitItem>)>;
  void OnCommit(CommitCallback committing);
  // While this is set, each written record equals a shipment from another site (CommitItem::arrived).
  void SetArriving(bool arriving);
  // Commits the writes of this turn, if there are any so far, without waiting for further ones.
  void Hurry();

  // The durable record of `key`; nullopt if there is none. A broken record answers DATA_LOSS, never "absent".
  using ReadCallback = absl::AnyInvocable<void(absl::StatusOr<std::optional<StoredRecord>>)>;
  void Read(RecordKey key, ReadCallback done);

  // The newest local record (overlay, then store), as the base of a mint or a merge. If `done` writes the key, it must
  // do so before it returns, because the base may be stale later. With an engine that maintains trees, Write is allowed
  // only there.
  using BaseCallback = absl::AnyInvocable<void(absl::StatusOr<BaseRecord>)>;
  void ReadBase(RecordKey key, BaseCallback done);

  // The same for several keys in one step, so that their writes become durable together. After OK, `done` may ask for
  // the base of the key at each index, and write that key. Without keys it runs inside this call.
  using BaseAt = absl::FunctionRef<BaseRecord(size_t index)>;
  using BasesCallback = absl::AnyInvocable<void(const absl::Status&, BaseAt)>;
  void HoldBases(std::vector<RecordKey> keys, BasesCallback done);

  // Makes `object` with `mark` the newest record of `key`. `encoded` are the object's canonical bytes. `durable` runs
  // when the record is synced, or with the engine's sticky error.
  using DurableCallback = absl::AnyInvocable<void(absl::Status)>;
  RecordChange Write(RecordKey key, Object object, std::string encoded, std::optional<Mark> mark, int64_t now_ms,
                     DurableCallback durable, Caching caching = Caching::kAlways);

  // The partition's Merkle root with all writes so far, durable or not. None if it may not stand for the records, since
  // some were damaged.
  std::optional<uint64_t> NewestRoot(PartitionId partition) const;

  struct Overwritten {
    const RecordKey* key;  // valid until the end of this step
    RecordSummary summary;
  };
  // As Write, but at any time and without a read (P44). The caller knows that `before` describes the newest record of
  // `key`, and that no mark of it must stay. The partition has a NewestRoot. `durable` may be null.
  Overwritten WriteOver(const RecordSummary& before, RecordKey key, Object object, std::string encoded, int64_t now_ms,
                        DurableCallback durable);
  // The same for a record that the caller has not decoded. It is not cached, and the WriteCallback doesn't run.
  Overwritten WriteOver(const RecordSummary& before, RecordKey key, KeyKind kind, std::string encoded, int64_t now_ms,
                        DurableCallback durable);

  // Erases the record of `key` if its RecordHash is still `hash` (P23). The calls for one key take effect in order.
  // After an earlier write the record stays. A later write finds no record, and begins a new epoch. `done` gets true
  // once the erasure is written, as `sync` says, or false if the record had changed. Only for an engine that maintains
  // trees.
  using EraseCallback = absl::AnyInvocable<void(absl::StatusOr<bool>)>;
  void Erase(RecordKey key, uint64_t hash, Sync sync, EraseCallback done);

  // Erases one or more records that their partition held while it had the Merkle root `root`, with Sync::kLater. If it
  // has another root now, or one of them is being changed, all stay, and `done` gets false inside this call.
  void EraseListed(std::vector<ListedRecord> records, uint64_t root, EraseCallback done);

  // Has the engine drop a leaf (StoreEngine::DropLeaf). The engine then deletes records that may be in the cache. So
  // records of this leaf are never read from the cache again.
  void DropLeaf(LeafId leaf, uint64_t hash, EraseCallback done);

  // As StoreEngine::Ingest, for one table at a time. Writes of its keys wait meanwhile. The WriteCallback doesn't run.
  void Ingest(std::vector<TableRecord> records, int64_t now_ms, StoreEngine::TableDone done);
  // As StoreEngine::DropPartition. Writes of the partition wait meanwhile. If it is being changed, `done` gets false
  // inside this call. The callbacks hear only of the erasure of the `announced` keys.
  void DropPartition(WholePartition whole, std::vector<RecordKey> announced, EraseCallback done);
  bool IsDamaged(PartitionId partition) const;
  bool IsIngesting() const;

  // The Merkle leaf of the key's segment, as of the durable records. None while the key is being written, and if the
  // leaf may not stand for the records.
  std::optional<uint64_t> DurableLeaf(const RecordKey& key) const;
  // Whether the leaf has this hash, and no write to its partition is under way.
  bool IsLeafSettled(LeafId leaf, uint64_t hash) const;

  // Runs `durable` once the record that is now the newest of `key` is durable; at once, inside this call, if it already
  // is (P11).
  void AwaitDurable(const RecordKey& key, DurableCallback durable);

  // To be called every few seconds. Empties the cache if no record was read or written since the last call. The loop
  // does this in slices, and stops when the next request arrives.
  void RestIfIdle();

  // Records that are not durable yet, and a few that wait for a disk read.
  size_t overlay_size() const;

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace henge
