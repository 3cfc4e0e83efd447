// Stores the hints of one node: its copies of writes for owners that did not answer. They have a RocksDB of their own,
// so that many hints never slow down the data.
//
// Owned by the node; thread-safe. One worker reads, another commits (group commit). Readers see durable hints only.
// Only the shard that serves a partition writes the hints of that partition. The failure rules are those of StoreEngine
// (P36): the first failed sync, write or background error is final.
#pragma once

#include <bitset>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/model/messages/messages.h"
#include "core/model/trees/merkle.h"
#include "core/runtime/batch_worker.h"
#include "core/runtime/executor.h"
#include "core/runtime/tracer.h"
#include "storage/records/store_engine.h"

namespace henge {

// The target of a hint, and the record that the hint is a copy of. Ordered as the hints are stored.
struct HintKey {
  MemberId target;
  RecordKey record;

  auto operator<=>(const HintKey&) const = default;
};

// docs/internals/FORMAT.md, "Stored hint".
struct StoredHint {
  std::string object;        // canonical bytes
  uint32_t needed = 1;       // W of the write; the greatest W of merged writes (P17)
  uint64_t era = 0;          // era of the write; the oldest era of merged writes (P21)
  int64_t stored_at_ms = 0;  // wall time of the first write in it, for people
};

// Segments of one partition.
using SegmentSet = std::bitset<kTreeLeaves>;

// The dirty marks of one partition (P17). A mark replaces hints of a segment once W owners hold their records. The
// target may still lack these records, and the mark is not a copy of them. docs/internals/FORMAT.md, "Dirty marks".
struct MarkedPartition {
  SegmentSet segments;
  int64_t since_ms = 0;  // wall time of the first mark, for people
  uint64_t era = 0;      // 0: while a mark stands, nothing is reaped
};

// One step of a commit. The steps of one loop take effect in the order of its Commit() calls.
struct HintChange {
  enum class Kind : uint8_t {
    kPut,       // stores `hint` under `key`
    kRemove,    // removes the hint if the ObjectDigest of its object is `digest`, as of the commit itself (P16)
    kMark,      // as kRemove; if it removes the hint, the segment gets a dirty mark
    kUnmark,    // removes the dirty marks of `segments` in the partition of `key`; the rest of `key` is ignored
    kSetAside,  // moves a hint with a wrong checksum to a key after all hints; a valid hint stays
  };
  Kind kind = Kind::kPut;
  HintKey key;
  StoredHint hint;
  uint64_t digest = 0;
  SegmentSet segments;
};

// The effect of a step, and how much the hints of its target have grown. `status` is an error if the store could not
// read the present hint or marks. The step then changed nothing.
struct HintEffect {
  absl::Status status;
  bool took_effect = false;
  int64_t count = 0;
  int64_t bytes = 0;
};

struct HintStoreFigures {
  uint64_t hints = 0;
  uint64_t bytes = 0;      // of keys and values, as stored
  uint64_t commits = 0;    // synced batches
  uint64_t set_aside = 0;  // hints and marks with a wrong checksum, since the start
};

class HintStore {
 public:
  virtual ~HintStore() = default;

  // The result at i belongs to keys[i]; DATA_LOSS for a broken hint.
  using ReadResult = absl::StatusOr<std::optional<StoredHint>>;
  using ReadDone = absl::AnyInvocable<void(std::vector<ReadResult>)>;
  virtual void Read(std::vector<HintKey> keys, Executor& loop, ReadDone done) = 0;

  // The hints of one partition for some targets, as StoreEngine::ReadRange reads records. A key counts once towards the
  // range's limit, whatever its targets are.
  struct RangeQuery {
    PartitionId partition;
    std::vector<MemberId> targets;
    RecordRange keys;
  };
  // Selects the hints for `target` in the partitions of one shard, in storage order after `cursor` (empty = from the
  // start). A page ends once it has `bytes_max` bytes or `items_max` hints. So even a larger hint fits. Where the disk
  // is damaged, the page goes on with the next partition that can be read.
  struct PageQuery {
    MemberId target;
    int shard = 0;
    int shards = 1;
    std::string cursor;
    size_t bytes_max = 0;
    size_t items_max = 0;
    std::optional<RangeQuery> range = {};  // selects these hints instead; of the rest only `bytes_max` counts
  };
  // Partitions that a page has passed over. Some of their hints may be missing in it.
  struct Damage {
    PartitionId first;
    PartitionId last;
    std::string why;
  };
  struct Page {
    std::vector<std::pair<HintKey, StoredHint>> items;
    std::vector<HintKey> broken;  // to be set aside
    std::optional<Damage> damage;
    std::string cursor;
    bool done = false;
  };
  using PageDone = absl::AnyInvocable<void(absl::StatusOr<Page>)>;
  virtual void ReadPage(PageQuery query, Executor& loop, PageDone done) = 0;

  // Hands a batch to the commit worker. `done` is posted to `loop` with an effect for each change once all are synced,
  // or with the sticky error.
  using CommitDone = absl::AnyInvocable<void(absl::StatusOr<std::vector<HintEffect>>)>;
  virtual void Commit(std::vector<HintChange> changes, Executor& loop, CommitDone done) = 0;

  // The hints at the time when the store was opened, by (target, partition). Each HintShelf begins its own counts with
  // these.
  struct Census {
    MemberId target;
    PartitionId partition;
    uint64_t count = 0;
    uint64_t bytes = 0;
    int64_t oldest_ms = 0;  // wall time of the oldest
  };
  virtual const std::vector<Census>& census() const = 0;
  // The dirty marks at the time when the store was opened.
  virtual const std::map<PartitionId, MarkedPartition>& marks() const = 0;

  // kPlenty: new hints are accepted (P37).
  virtual DiskClass disk_class() const = 0;
  virtual HintStoreFigures figures() const = 0;
  virtual absl::Status health() const = 0;
  virtual absl::Status Close() = 0;
};

// The bytes that a hint counts against the byte limit (P17).
uint64_t HintBytes(const HintKey& key, const StoredHint& hint);

// The options of the hint store beside a data store. It lies in that store's directory and has less memory. It needs
// less free space, so the node still accepts hints when it refuses puts (P37).
StoreOptions HintStoreOptions(const StoreOptions& data);

// Opens or creates the store in `options.data_dir`. Reads every hint once to count it. Sets damaged hints aside, each
// with an event. If dirty marks can't be read, the whole partition gets marks. If RocksDB can't go on with the store,
// the store is moved to `options.data_dir`.damaged. A new one begins with all readable hints (damaged_hints.h).
// Otherwise as OpenStoreEngine.
absl::StatusOr<std::unique_ptr<HintStore>> OpenHintStore(StoreOptions options, WorkerFactory& workers, Tracer& tracer,
                                                         std::function<void(absl::Status)> on_fatal);

}  // namespace henge
