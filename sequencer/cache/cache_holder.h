// Stores this node's copies of cached keys. It keeps one table per cache for one shard, and creates, configures and
// empties the tables as the cluster state changes (docs/internals/design/0080-caches.md).
//
// Owned by the Voter, which checks the sequencer's term of each request first. Runs on the shard's loop, and does
// nothing while there is no cache.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "core/base/figures.h"
#include "core/model/ring/ring.h"
#include "core/runtime/environment.h"
#include "sequencer/cache/cache_memory.h"
#include "sequencer/model/swaps/swap_message.h"

namespace henge {

struct CacheMetrics : FigureSet {
  explicit CacheMetrics(const std::string& name) : bucket{"bucket", name} {}

  FigureLabel bucket;
  Counter hits{this, "henge_cache_hits_total", "Reads of a cache that this node has answered with a value.", bucket};
  Counter misses{this, "henge_cache_misses_total", "Reads of a cache that this node has answered without one.", bucket};
  Counter evictions{this, "henge_cache_evictions_total", "Copies that this node has dropped for lack of room.", bucket};
  Counter expired{this, "henge_cache_expired_total", "Copies that this node has freed after their expiry.", bucket};
  Counter refusals{this, "henge_cache_refusals_total", "Commands that this node has refused with OOM.", bucket};
  Gauge keys{this, "henge_cache_keys", "Keys of a cache that this node holds.", bucket};
  Gauge bytes{this, "henge_cache_bytes", "Memory of a cache on this node.", bucket};
  Gauge bytes_max{this, "henge_cache_limit_bytes",
                  "The bound of a cache on this node: less than its max-memory if limits.cache_memory is.", bucket};
};

struct HeldCache {
  CacheMetrics metrics;
  CacheTable table;
  bool dropped = false;  // True while the memory of a dropped cache is being freed.
  int runs = 0;          // Counts the running jobs that point to this object. It is erased only at 0.
};

class CacheHolder {
 public:
  // Called for each key that has changed or gone. An empty key stands for all keys of the partition.
  using ChangeFn = std::function<void(PartitionId, BucketId, std::string_view key)>;

  CacheHolder(MemberId self, ShardEnvironment environment, RingPtr ring)
      : self_(self), env_(environment), ring_(std::move(ring)) {}

  // Must be called before the first request. Until then this object keeps no cache.
  void Start(std::shared_ptr<CacheMemory> memory, ChangeFn on_change);
  void UpdateRing(RingPtr ring);
  // Registers `freed`, which may be null, to be called for each paged collection that leaves a table.
  void OnPagesFreed(std::function<void(const RecordKey&)> freed) { on_pages_freed_ = std::move(freed); }

  // Returns the cache, or null if the cluster state has no such cache. The pointer is valid until the caller next
  // suspends or returns to the event loop.
  HeldCache* Of(BucketId bucket);
  // Returns the id from CacheMemory::Process(), or 0 until there is a cache.
  uint64_t process() const { return process_; }
  CacheTime now() const;

  // Returns ABORTED if the batch writes to a cache that this node has yet to learn of.
  absl::Status CheckKnows(const CacheBatch& batch) const;
  // Applies the batch to the tables. `trusted` means that the sender and this node agree on the partition's owners (the
  // layout epoch), and that this node remembers every term that it has promised. An untrusted batch only removes older
  // copies.
  void Take(PartitionId partition, const CacheBatch& batch, bool trusted);
  // Returns the body of the reply to the partition's last batch. It is empty, unless this node lacks pages of some
  // large collections in the batch; then it is kLacksPages followed by those keys.
  std::string TakeAnswer(PartitionId partition);
  CacheCopy CopyOf(const CacheKeys::Key& key, Term term);
  CachePatch PagesOf(const CachePageQuestion& question);
  void Touch(const CacheKeys& used);

  CacheContents Answer(const CacheQuestion& question);

  // These three serve the node that leads the split of a cache's tablet (a range of hash slots) into two (T62).
  // ReadItems() may return only a prefix of `keys`.
  std::vector<CopiedKey> ReadItems(BucketId bucket, std::span<const CopiedKey> keys);
  void StoreItems(BucketId bucket, PartitionId target, std::span<CopiedKey> items);
  void EmptyTarget(BucketId bucket, PartitionId target);

  void AddMetrics(FigureList* sum);

 private:
  void Add(const Bucket& bucket);
  void EmptyMovedPartitions(const Ring& before);
  void Tidy();

  const MemberId self_;
  ShardEnvironment env_;
  RingPtr ring_;
  std::shared_ptr<CacheMemory> memory_;
  ChangeFn on_change_;
  std::function<void(const RecordKey&)> on_pages_freed_;
  // The keys that lacked pages in each partition's last batch. TakeAnswer() removes them.
  std::map<PartitionId, CacheKeys> incomplete_;
  uint64_t process_ = 0;
  std::map<BucketId, HeldCache> caches_;
  bool tidies_ = false;
};

}  // namespace henge
