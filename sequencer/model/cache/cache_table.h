// One shard's copy of one cache: its entries, the order of their batches (T26), and their eviction
// (docs/internals/design/0080-caches.md).
//
// A value on the shard's loop, without a clock. Entries are sorted by partition, segment and hash. A flush or a listing
// thus covers a range, and neighbouring entries form a random sample.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "core/model/ring/bucket.h"
#include "core/model/versions/expiring_keys.h"
#include "sequencer/model/cache/cache_entry.h"

namespace henge {

// The memory of one cache on all shards of a node. Thread-safe.
struct CacheUsage {
  std::atomic<size_t> lasting = 0;   // The bytes of the keys without an expiry.
  std::atomic<size_t> expiring = 0;  // The bytes of the keys with an expiry.
  std::atomic<size_t> reserved = 0;  // The bytes reserved for writes in flight.

  size_t bytes() const { return lasting + expiring; }
};

struct CacheTime {
  CacheTick tick = 0;
  int64_t wall_ms = 0;
};

class CacheTable {
 public:
  // Why an entry left the table. kPagesFreed is reported in addition for each collection with pages, whatever the
  // reason.
  enum class Loss : uint8_t { kEvicted, kExpired, kPagesFreed };
  using LossFn = std::function<void(Loss, PartitionId, std::string_view key)>;

  CacheTable(BucketId bucket, std::shared_ptr<CacheUsage> usage, size_t shards, CacheTick now, LossFn on_loss)
      : bucket_(bucket), usage_(std::move(usage)), shards_(shards), born_(now), on_loss_(std::move(on_loss)) {}

  // Sets the eviction policy and the memory bound. The bound covers all shards of the node.
  void Configure(CacheSettings settings) { settings_ = settings; }
  const CacheSettings& settings() const { return settings_; }
  const std::shared_ptr<CacheUsage>& usage() const { return usage_; }
  size_t size() const { return trees_[0].entries.size() + trees_[1].entries.size(); }
  // listed_size() and bytes() leave out the partitions that don't serve the cache now: the targets of an unfinished
  // split, and the source of a finished one.
  size_t listed_size() const { return size() - unlisted_size_; }
  size_t bytes() const { return bytes_; }

  // Returns the approximate size of the steps in which a large collection is loaded, resent or copied.
  size_t step_bytes() const;

  // Returns the key's entry, which may have expired, or null. A copy that lacks pages counts as absent (T64). The
  // pointer is valid until the next change.
  CacheEntry* Find(PartitionId partition, std::string_view key);
  bool HasOlderThan(PartitionId partition, Term term) const;
  // Counts a use at the sequencer. Returns whether to report it to the other holders, so that all evict the same keys.
  bool Use(CacheEntry& entry, CacheTick now);
  // Returns whether the policy may evict a key with, or without, an expiry.
  bool MayEvict(bool expires) const;
  // Returns whether `bytes` more would fit after evicting all that the policy allows.
  bool HasCapacityFor(size_t bytes) const;

  // Applies a batch, after which the table has no older copy of the batch's keys. Stores the new values only if
  // `may_store` is true, the batch's ballot exceeds all earlier ballots, and the values fit. Otherwise the keys are
  // just removed.
  void Take(PartitionId partition, uint64_t ballot, const CacheWrites& writes, bool may_store, CacheTime now);
  void Empty(PartitionId partition);
  // Adapts the table to the cache's current tablets (ranges of hash slots, one per partition), and empties the
  // partitions of former tablets. Until a split completes, the keys copied to its target partitions neither evict other
  // keys nor get evicted.
  void FollowTablets(const TabletMap& tablets);
  // Stores keys that a split copies to the partition `target`, under a ballot below those of all sequencers. Returns
  // false and changes nothing if a sequencer has already written there. A patch whose `base` is not 0 builds on the
  // table's current copy, whatever that copy's ballot is.
  bool TakeCopies(PartitionId target, CacheWrites writes, CacheTime now);
  // Marks the partition as in use, because the sequencer may write keys there that only other holders have so far.
  void NoteFetch(PartitionId partition) { partitions_[partition].in_use = true; }
  // Frees some entries that are flushed or expired, or evicts some if the cache exceeds its memory limit. Returns
  // whether more work is due at once.
  bool Tidy(CacheTime now);

  CacheContents Answer(const CacheQuestion& question) const;
  // Returns the progress of the partitions that have had a batch in the last `seconds`, in ascending order.
  std::vector<CacheProgress> RecentProgress(uint32_t seconds, CacheTick now) const;
  // Counts the keys with an expiry, and estimates their average TTL from a sample.
  ExpiringKeys CountExpiring(CacheTime now) const;

 private:
  using Entries = absl::btree_multimap<uint64_t, CacheEntry::Ptr>;
  struct Tree {
    Entries entries;
    uint64_t hand = 0;  // The next eviction sample begins here.
  };
  struct Place {
    Tree* tree = nullptr;  // Null if there is no entry.
    Entries::iterator at;
  };
  struct Partition {
    uint64_t top = 0;        // The greatest ballot of any batch received so far.
    uint64_t gaps = 0;       // See CacheProgress::gaps.
    CacheTick taken_at = 0;  // When the last batch was received.
    uint32_t entries = 0;
    uint32_t older = 0;  // The number of entries from terms before that of `top`.
    bool in_use = false;
    bool is_listed = true;
    std::array<size_t, 2> bytes = {};  // The bytes in each of the two trees.
  };
  // A flush in progress. The partition's entries below `ballot` count as deleted, and are freed in steps.
  struct Flush {
    uint64_t ballot = 0;
    std::array<uint64_t, 2> next = {};  // Where freeing continues in each of the two trees.
  };

  uint64_t NumberOf(PartitionId partition, std::string_view key) const;
  Place Locate(uint64_t number, std::string_view key);
  bool IsVoid(const Entries::value_type& entry) const;
  void Put(uint64_t number, CacheEntry::Ptr entry, size_t freed, CacheTime now);
  // Stores `change`, and replaces the entry at `old` if there is one.
  void Store(uint64_t number, Place old, const CacheChange& change, uint64_t ballot, CacheTime now);
  // Erases the entry at `place`. If `pages` is not null, the entry's pages move there.
  Entries::iterator Erase(Place place, std::unique_ptr<CachePages>* pages = nullptr);
  // Adds `entries` and `bytes` to those of the table's totals in which `partition` counts. To subtract, pass numbers
  // that are negative modulo 2^64.
  void Count(const Partition& partition, bool expiring, size_t entries, size_t bytes);
  void SetListed(PartitionId partition, bool is_listed);
  void BeginFlush(PartitionId partition, uint64_t ballot);
  void FreeFlushed();
  bool FreeExpired(CacheTime now);
  bool MustEvict(size_t more) const;
  // Returns the entry's rank for eviction. The greatest rank is evicted first.
  uint64_t RankOf(const Entries::value_type& entry, CacheTime now) const;
  bool EvictOne(CacheTime now);

  const BucketId bucket_;
  const std::shared_ptr<CacheUsage> usage_;
  const size_t shards_;
  const CacheTick born_;
  const LossFn on_loss_;
  CacheSettings settings_;
  std::array<Tree, 2> trees_;  // Index 0 holds the entries without an expiry, and index 1 the others.
  absl::flat_hash_map<PartitionId, Partition> partitions_;
  std::map<PartitionId, Flush> flushes_;
  size_t bytes_ = 0;
  size_t unlisted_size_ = 0;
  uint64_t expiry_hand_ = 0;
  CacheTick victim_age_ = UINT32_MAX;  // The idle time of the last evicted entry.
  uint64_t draws_ = 0;
};

}  // namespace henge
