// One shard's copy of one cache: its entries, the order of their batches (T26), and their eviction
// (docs/internals/design/0080-caches.md).
//
// A value of the shard's loop, without a clock. Entries lie in the order of partition, segment and hash. So a flush and
// a listing are ranges, and neighbours are a random sample.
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
  std::atomic<size_t> lasting = 0;   // of the keys without an expiry
  std::atomic<size_t> expiring = 0;  // of the others
  std::atomic<size_t> reserved = 0;  // for writes on their way

  size_t bytes() const { return lasting + expiring; }
};

struct CacheTime {
  CacheTick tick = 0;
  int64_t wall_ms = 0;
};

class CacheTable {
 public:
  // kPagesFreed is told of each collection in pages that goes, for one of the other reasons or any else.
  enum class Loss : uint8_t { kEvicted, kExpired, kPagesFreed };
  using LossFn = std::function<void(Loss, PartitionId, std::string_view key)>;

  CacheTable(BucketId bucket, std::shared_ptr<CacheUsage> usage, size_t shards, CacheTick now, LossFn on_loss)
      : bucket_(bucket), usage_(std::move(usage)), shards_(shards), born_(now), on_loss_(std::move(on_loss)) {}

  // The bound is that of the node.
  void Configure(CacheSettings settings) { settings_ = settings; }
  const CacheSettings& settings() const { return settings_; }
  const std::shared_ptr<CacheUsage>& usage() const { return usage_; }
  size_t size() const { return trees_[0].entries.size() + trees_[1].entries.size(); }
  // These two leave out the tablets that the cache doesn't list.
  size_t listed_size() const { return size() - unlisted_size_; }
  size_t bytes() const { return bytes_; }

  // A large collection is loaded, sent again and copied in steps of about this size.
  size_t step_bytes() const;

  // Valid until the next change. It may have expired. A copy that lacks pages is not found (T64).
  CacheEntry* Find(PartitionId partition, std::string_view key);
  bool HasOlderThan(PartitionId partition, Term term) const;
  // Counts a use at the sequencer. Returns whether the other holders should hear of it, so that all evict alike.
  bool Use(CacheEntry& entry, CacheTick now);
  // Whether the policy may evict such a key.
  bool MayEvict(bool expires) const;
  // Whether eviction can make room for `bytes` more.
  bool HasRoomFor(size_t bytes) const;

  // Afterwards it has no older copy of these keys. It stores the new ones only if `may_store`, if the batch is above
  // all earlier ones, and if there is room.
  void Take(PartitionId partition, uint64_t ballot, const CacheWrites& writes, bool may_store, CacheTime now);
  void Empty(PartitionId partition);
  // Empties the former tablets. The copies in the targets of a split evict nothing, and are not evicted, until they
  // count.
  void FollowTablets(const TabletMap& tablets);
  // Stores such copies under a ballot below all terms. False, without a change, if a sequencer has written there.
  // A patch with any base builds on the copy that is there.
  bool TakeCopies(PartitionId target, CacheWrites writes, CacheTime now);
  // The sequencer may write keys there that only others hold now.
  void NoteFetch(PartitionId partition) { partitions_[partition].in_use = true; }
  // Frees some of the memory that is flushed, expired or above the bound. Returns whether more is due at once.
  bool Tidy(CacheTime now);

  CacheContents Answer(const CacheQuestion& question) const;
  // Returns the partitions that have had a batch in the last `seconds`, ascending.
  std::vector<CacheProgress> RecentProgress(uint32_t seconds, CacheTick now) const;
  // Takes the time that is left from a sample of the keys.
  ExpiringKeys CountExpiring(CacheTime now) const;

 private:
  using Entries = absl::btree_multimap<uint64_t, CacheEntry::Ptr>;
  struct Tree {
    Entries entries;
    uint64_t hand = 0;  // the next sample begins here
  };
  struct Place {
    Tree* tree = nullptr;  // null: there is no entry
    Entries::iterator at;
  };
  struct Partition {
    uint64_t top = 0;        // the greatest ballot that was taken
    uint64_t gaps = 0;       // as in CacheProgress
    CacheTick taken_at = 0;  // of the last batch
    uint32_t entries = 0;
    uint32_t older = 0;  // than the term of `top`
    bool in_use = false;
    bool is_listed = true;
    std::array<size_t, 2> bytes = {};  // in each tree
  };
  // Entries below the ballot are void. They are freed in steps.
  struct Flush {
    uint64_t ballot = 0;
    std::array<uint64_t, 2> next = {};  // in each tree
  };

  uint64_t NumberOf(PartitionId partition, std::string_view key) const;
  Place Locate(uint64_t number, std::string_view key);
  bool IsVoid(const Entries::value_type& entry) const;
  void Put(uint64_t number, CacheEntry::Ptr entry, size_t freed, CacheTime now);
  // Replaces the entry at `old`, if there is one.
  void Store(uint64_t number, Place old, const CacheChange& change, uint64_t ballot, CacheTime now);
  // With `pages`, those of the entry go there.
  Entries::iterator Erase(Place place, std::unique_ptr<CachePages>* pages = nullptr);
  // Adds to the sums that the partition is part of. The numbers may be negative, modulo 2^64.
  void Count(const Partition& partition, bool expiring, size_t entries, size_t bytes);
  void SetListed(PartitionId partition, bool is_listed);
  void BeginFlush(PartitionId partition, uint64_t ballot);
  void FreeFlushed();
  bool FreeExpired(CacheTime now);
  bool MustEvict(size_t more) const;
  // The greatest goes first.
  uint64_t RankOf(const Entries::value_type& entry, CacheTime now) const;
  bool EvictOne(CacheTime now);

  const BucketId bucket_;
  const std::shared_ptr<CacheUsage> usage_;
  const size_t shards_;
  const CacheTick born_;
  const LossFn on_loss_;
  CacheSettings settings_;
  std::array<Tree, 2> trees_;  // without an expiry, and with one
  absl::flat_hash_map<PartitionId, Partition> partitions_;
  std::map<PartitionId, Flush> flushes_;
  size_t bytes_ = 0;
  size_t unlisted_size_ = 0;
  uint64_t expiry_hand_ = 0;
  CacheTick victim_age_ = UINT32_MAX;  // of the last one
  uint64_t draws_ = 0;
};

}  // namespace henge
