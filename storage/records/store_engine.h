// The store of one node: one RocksDB that holds the records of all shards and the node's own metadata.
//
// Owned by the node; thread-safe. Three workers do the blocking work: one commits (group commit), one reads the records
// that no cache holds, and one scans. Each shard uses the engine through its ReplicaStore.
//
// Failure rules (P36): the first failed sync, write or background job is final. Only a compaction that failed for lack
// of space is repeated (P37). After a failure the engine answers every commit with its sticky status, and reports it
// through `on_fatal`. The engine never works again, so the node has to restart. RESOURCE_EXHAUSTED: the disk was full,
// and the store can be opened again once there is space.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/figures.h"
#include "core/base/ids.h"
#include "core/base/release_level.h"
#include "core/model/messages/messages.h"
#include "core/model/trees/leaf_diff.h"
#include "core/model/trees/merkle.h"
#include "core/model/versions/mint.h"
#include "core/runtime/batch_worker.h"
#include "core/runtime/executor.h"
#include "core/runtime/meta_store.h"
#include "core/runtime/tracer.h"
#include "storage/records/key_counts.h"

namespace rocksdb {
class Env;
}

namespace henge {

// The value stored under one key: docs/internals/FORMAT.md, "Stored record".
struct StoredRecord {
  std::string object;         // canonical bytes
  std::optional<Mark> mark;   // the mint mark (P4)
  int64_t written_at_ms = 0;  // wall time of the last change, for people only
};

struct StoreOptions {
  std::string data_dir;
  size_t block_cache_bytes = size_t{32} << 20;
  size_t write_buffer_bytes = size_t{16} << 20;
  int write_buffers_max = 8;
  uint64_t flush_every_commits = 0;  // deterministic store only: also flush after this many commits; 0 = by bytes alone
  size_t blob_bytes_min = 3072;      // values from this size go to blob files
  int compaction_threads = 1;
  // On a disk that is short of space, a compaction moves at most about this much of them. The write buffers bring
  // half of that between two compactions. So a compaction also removes replaced values. A store with deep levels moves
  // more if it has the space.
  uint64_t blob_bytes_moved_max = uint64_t{1} << 30;
  // Limits for the free space, without what the next compaction needs (P37). Below twice the first limit, the store
  // accepts no copies from other nodes. Below the first limit, it accepts only deletes. If the total free space is
  // below the second limit, it accepts no writes.
  uint64_t free_bytes_for_writes = uint64_t{512} << 20;
  uint64_t free_bytes_for_control = uint64_t{64} << 20;
  int open_files_max = -1;           // tables and blob files that stay open; -1: all
  int hint_open_files_max = -1;      // the same for the store of hints
  rocksdb::Env* env = nullptr;       // null = the operating system's
  bool deterministic = false;        // no periodic tasks, and the caller runs the background jobs
  LevelRange levels = kKnownLevels;  // of the program
};

// The writes that the free space allowed at the last look at the disk (P37): all, all except copies from other nodes,
// only deletes, or none.
enum class DiskClass : uint8_t { kPlenty, kNoCopies, kControlOnly, kFull };

struct StoreFigures : FigureSet {
  // The node fills in these three, from CountKeys().
  Gauge keys{this, "henge_keys", "Keys with a live value that this node holds."};
  Gauge records_kept{this, "henge_records", "Records that this node holds, with those of deleted and expired keys."};
  Gauge pages{this, "henge_collection_pages", "Further records that it holds for the members of large collections."};
  Gauge data_bytes{this, "henge_data_bytes", "Size of tables, blob files and memtables."};
  Gauge free_bytes{this, "henge_disk_free_bytes", "Free space on the disk of the data."};
  Gauge memory_bytes{this, "henge_storage_memory_bytes", "Memory of memtables, block cache and table readers."};
  SharedCounter commits{this, "henge_storage_commits_total", "Batches written."};
  SharedCounter records{this, "henge_storage_records_written_total", "Records in those batches."};
  SharedCounter tables{this, "henge_storage_tables_ingested_total", "Tables of copied records that were added whole."};
  SharedCounter table_bytes{this, "henge_storage_ingested_bytes_total",
                            "Size of the keys and records in those tables."};
  SharedCounter dropped{this, "henge_storage_partitions_dropped_total", "Partitions that were given up in one write."};
  SharedCounter worker_reads{this, "henge_storage_worker_reads_total",
                             "Reads of records that needed the disk, and so a worker."};
  SharedCounter quarantined{this, "henge_records_quarantined_total", "Records that did not pass their checksum."};
  SharedCounter unreadable{this, "henge_storage_unreadable_blocks_total",
                           "Times that a read met a block with a wrong checksum, or one that the disk can't read."};
  Counter flushed_bytes{this, "henge_storage_flushed_bytes_total", "Size of the tables made of full write buffers."};
  Counter compacted_bytes{this, "henge_storage_compacted_bytes_total", "Size of the tables that compactions wrote."};
  Histogram compactions{this, "henge_storage_compaction_duration_seconds", "How long each compaction took."};
  Histogram stalls{this, "henge_storage_stall_duration_seconds",
                   "How long writes were slowed down or stopped, because flushes or compactions were behind."};
};

// When a write becomes durable: before it is answered, or with a later write that is synced. A crash may undo the
// second kind, but then also undoes all that was written after it (log_order.h).
enum class Sync : uint8_t { kNow, kLater };

// Metadata notes that change together. The removals come first.
struct NoteChanges {
  std::vector<std::string> removed = {};
  std::vector<std::pair<std::string, std::string>> written = {};  // names and values
};

// One record to write or to erase. The items of a batch become durable together or not at all.
struct CommitItem {
  RecordKey key;
  StoredRecord record;
  uint64_t leaf_delta = 0;  // LeafDelta (merkle.h) from the record that this one replaces
  // Set if the replaced record can't be read, so that its hash is unknown. The engine then computes the leaf from all
  // readable records, and `leaf_delta` counts from "absent".
  bool leaf_from_scan = false;
  KeyChange keys;  // what the write changes in the key counts
  // This write has replaced an erasure of the same batch, so its record need not include the stored one.
  bool follows_erase = false;
  // Deletes the record under `key`; `record` is then empty. ReplicaStore::Erase checks first that the record is still
  // the expected one.
  bool erase = false;
  Sync sync = Sync::kNow;     // of the batch: kNow if one item needs it
  size_t replaced_bytes = 0;  // of the stored record that this one replaces; the engine frees them later
  bool unread = false;        // all that this item says of that record is the word of another replica (P44)
  bool arrived = false;       // each of its writes stored exactly what another site had shipped (S10)
  bool read_soon = false;     // the record goes into the cache, however it was written
  bool urgent = false;        // its commit waits for no further writes; only of a batch's first item
  uint64_t hash = 0;          // the RecordHash of `record`
  std::shared_ptr<const NoteChanges> notes = {};  // only of a batch's first item: they go into the same write
};

// A copy of another replica's record, for a table (P45).
struct TableRecord {
  RecordKey key;
  std::string object;
  KeyKind kind;
  Era era;               // of its source, for the caller
  bool is_left = false;  // out of the table, since the store may have a record of this key: it has to be merged
};

// All records of a partition while it has the Merkle root `root`.
struct WholePartition {
  PartitionId partition;
  uint64_t root = 0;
  uint64_t bytes = 0;
  std::map<std::pair<BucketId, KeyKind>, uint64_t> records = {};  // their numbers
};

class StoreEngine : public MetaStore {
 public:
  // Reads without blocking: memtables and caches only, also that of the system. The result at i belongs to keys[i]: a
  // record, "absent", or UNAVAILABLE if the answer needs the disk, or if the records before it are large. DATA_LOSS:
  // the record exists, but is damaged. It is quarantined and counted.
  using ReadResult = absl::StatusOr<std::optional<StoredRecord>>;
  virtual std::vector<ReadResult> ReadCached(std::span<const RecordKey* const> keys) = 0;

  // Reads on the read worker; `done` is posted to `loop`. The loop must live until then, or until Close() has returned.
  // ABORTED for a key that was put off, because too many bytes have been read and not taken yet: ask for it again.
  using ReadDone = absl::AnyInvocable<void(std::vector<ReadResult>)>;
  virtual void ReadBlocking(std::vector<RecordKey> keys, Executor& loop, ReadDone done) = 0;

  // Hands a batch to the commit worker. Batches of one loop become durable in the order of these calls. `done` is
  // posted to `loop` once the batch is written and, if an item needs it, synced; or with the sticky error. It gets the
  // items back as they were handed in.
  using CommitDone = absl::AnyInvocable<void(absl::Status, std::vector<CommitItem>)>;
  virtual void Commit(std::vector<CommitItem> items, Executor& loop, CommitDone done) = 0;

  // As CommitMeta, for several notes. With Sync::kLater they are durable once a later synced write of the loop is.
  virtual void CommitNotes(NoteChanges changes, Sync sync, Executor& loop, MetaDone done) = 0;
  // These block, as WriteMeta and ReadMeta do. The second gives the notes whose names begin with `prefix`, ascending.
  virtual absl::Status WriteNotes(const NoteChanges& changes) = 0;
  virtual absl::StatusOr<std::vector<std::pair<std::string, std::string>>> ReadNotes(std::string_view prefix) = 0;

  // Reads one page of a partition's durable records in storage order (segment, bucket id, key), on the scan worker. A
  // broken record is left out, counted and reported as an alarm. A block that can't be read fails the page.
  // INVALID_ARGUMENT for a cursor of another partition.
  struct Page {
    std::vector<std::pair<RecordKey, StoredRecord>> items;
    std::string cursor;
    bool done = false;
  };
  using ScanDone = absl::AnyInvocable<void(absl::StatusOr<Page>)>;
  virtual void Scan(PartitionId partition, std::string cursor, size_t bytes_max, Executor& loop, ScanDone done) = 0;
  // The same for a move, on workers that leave the processor to clients' requests first.
  virtual void ScanForMove(PartitionId partition, std::string cursor, size_t bytes_max, Executor& loop, ScanDone done) {
    Scan(partition, std::move(cursor), bytes_max, loop, std::move(done));
  }
  // As Scan, but seeks past the pages of collections, and past all buckets but `only` unless that is 0.
  virtual void ScanKeys(PartitionId partition, BucketId only, std::string cursor, size_t bytes_max, Executor& loop,
                        ScanDone done) = 0;

  // Reads the first durable records of `range` in its order, on a read worker (P56). The page ends at the range's
  // limit, or once it has `bytes_max`. Its cursor is the last key that it covers. Broken records are left out as in
  // Scan, so a page may be empty before the last one.
  virtual void ReadRange(PartitionId /*partition*/, const RecordRange& /*range*/, size_t /*bytes_max*/, Executor& loop,
                         ScanDone done) {
    loop.Post([done = std::move(done)]() mutable { done(absl::UnimplementedError("this store has no ranges")); });
  }

  // The records as the batches leave them that Commit() has got by now. While it lives, the disk keeps those that are
  // replaced. It may outlive the engine. Null if the store has failed.
  using Snapshot = std::shared_ptr<const void>;
  virtual void TakeSnapshot(Executor& loop, absl::AnyInvocable<void(Snapshot)> done) {
    loop.Post([done = std::move(done)]() mutable { done(nullptr); });
  }
  // As Scan. With `keys`, the page has the first of these instead, and an absent one has no bytes. A partition that is
  // dropped meanwhile reads as empty.
  struct SnapshotRead {
    Snapshot snapshot;
    PartitionId partition;
    size_t bytes_max = 0;
    std::vector<RecordKey> keys = {};
    std::string cursor = {};
  };
  virtual void ReadSnapshot(SnapshotRead /*read*/, Executor& loop, ScanDone done) {
    loop.Post([done = std::move(done)]() mutable { done(absl::UnimplementedError("this store has no snapshots")); });
  }

  // Looks for the first partition from `from` on with a durable record of `bucket` whose key begins with `prefix`. A
  // deleted or broken record counts, too. Runs on the scan worker. Answers kPartitionCount if there is none, or an
  // earlier partition if the search takes too long. No partition before the answer has such a record.
  using SeekDone = absl::AnyInvocable<void(absl::StatusOr<int>)>;
  virtual void Seek(PartitionId from, BucketId bucket, std::string prefix, Executor& loop, SeekDone done) = 0;

  // ---- Merkle trees (core/model/trees/merkle.h) of the durable records. A write and its leaf go into one batch.

  // Starts to maintain the trees, with record hashes keyed by `cluster`. Must be called before the first commit of a
  // record. Blocks while it reads the leaves into memory; for a store without leaves it computes them from a scan of
  // all records. FAILED_PRECONDITION if the stored leaves belong to another cluster.
  virtual absl::Status OpenTrees(ClusterId cluster) = 0;
  // The key of the hashes; 0 before OpenTrees: items then carry no delta.
  virtual ClusterId tree_key() const = 0;
  // From memory. Any thread.
  virtual uint64_t ReadRoot(PartitionId partition) const = 0;
  // The root once all batches that Commit() has got are written. None if the engine doesn't keep it. It may be wrong
  // after an item with `leaf_from_scan`, and until a DropLeaf has ended. On the loop that writes the partition.
  virtual std::optional<uint64_t> ReadNewestRoot(PartitionId /*partition*/) const { return std::nullopt; }
  virtual PartitionTree ReadTree(PartitionId partition) const = 0;
  virtual uint64_t ReadLeaf(LeafId leaf) const { return ReadTree(leaf.partition).leaf(leaf.segment); }

  // Reads one page of the records of a leaf, in storage order, after `after` (empty: from the start), on the scan
  // worker. A broken record is left out, counted and reported as an alarm.
  struct LeafPage {
    std::vector<LeafRecord> records;
    bool done = false;
  };
  using LeafDone = absl::AnyInvocable<void(absl::StatusOr<LeafPage>)>;
  virtual void ScanLeaf(LeafId leaf, std::optional<RecordKey> after, size_t bytes_max, Executor& loop,
                        LeafDone done) = 0;

  // Computes a leaf from its records, on the commit worker, and writes it if the stored hash was wrong. Answers the old
  // hash XOR the new one, which is 0 if the leaf was right. For the scrub.
  using RewriteDone = absl::AnyInvocable<void(absl::StatusOr<uint64_t>)>;
  virtual void RewriteLeaf(LeafId leaf, Executor& loop, RewriteDone done) = 0;

  // Deletes all readable records of a leaf. From then on the leaf counts as empty, whatever its damaged blocks contain.
  // Answers false, and changes nothing, if its hash is not `hash` any more. The number of deleted keys is unknown, so
  // the next start counts all keys again.
  using DropDone = absl::AnyInvocable<void(absl::StatusOr<bool>)>;
  virtual void DropLeaf(LeafId leaf, uint64_t hash, Executor& loop, DropDone done) = 0;

  // ---- Whole tables and partitions, in a store of kLevelOfTables with trees.

  enum class TableRoom : uint8_t { kNever, kLater, kNow };  // later: compactions are behind
  virtual TableRoom table_room() const { return TableRoom::kNever; }
  // Adds the records whose keys the store lacks, with their leaves, all or none, and durably. The caller writes none of
  // these keys until `done`, which gets them back. After an error nothing is added, unless health() has one too.
  using TableDone = absl::AnyInvocable<void(absl::Status, std::vector<TableRecord>)>;
  virtual void Ingest(std::vector<TableRecord> records, int64_t now_ms, Executor& loop, TableDone done) = 0;
  // Whether records are on their way into the store that no root shows yet.
  virtual bool IsIngesting() const { return false; }
  // Empties the partition durably. Answers false, and changes nothing, if its root has changed. The caller writes
  // nothing there until `done`.
  virtual void DropPartition(WholePartition whole, Executor& loop, DropDone done) = 0;
  // About how many bytes the partition's keys and records have, before compression. From memory. Any thread.
  virtual uint64_t EstimateBytes(PartitionId /*partition*/) const { return 0; }

  // The keys of each bucket as of the last batch, ascending by bucket. Any thread. Counts once the trees are open.
  virtual std::vector<BucketKeys> CountKeys(int64_t now_ms) const = 0;
  // The same for one tablet of a spread bucket, or for its pages.
  virtual BucketKeys CountKeysIn(BucketId bucket, PartitionId /*partition*/, int64_t /*now_ms*/) const {
    return {.bucket = bucket};
  }

  // To be called every few seconds. If the store was not used since the last call, frees memory: flushes the memtable
  // and empties the block cache.
  virtual void RestIfIdle() {}

  // Cheap: a worker looks at the disk, at most twice a second. To be called every few seconds, also in an idle store:
  // the look may begin to free the space of dead records.
  virtual DiskClass disk_class() const = 0;
  virtual StoreFigures figures() const = 0;
  virtual absl::Status health() const = 0;  // the sticky status

  // Finishes all work that it has received, then closes the store. No other call may follow. The destructor closes a
  // store that is still open.
  virtual absl::Status Close() = 0;
};

// Opens or creates the store in `options.data_dir`, and locks it against a second process. Each error says what to do.
// FAILED_PRECONDITION: another process has locked the store, or this program can't read its release. PERMISSION_DENIED:
// it is not writable. RESOURCE_EXHAUSTED: there is no space. DATA_LOSS: a log or table is damaged, and nothing was
// changed. `on_fatal` runs once, on any thread, when the engine has become unusable. It may call health(), but no other
// method of the engine. It does not run during Close().
absl::StatusOr<std::unique_ptr<StoreEngine>> OpenStoreEngine(StoreOptions options, WorkerFactory& workers,
                                                             Tracer& tracer,
                                                             std::function<void(absl::Status)> on_fatal);

}  // namespace henge
