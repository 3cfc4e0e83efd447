// Caches the durable records that one shard used last, decoded from the store's format.
//
// Owned by the shard's ReplicaStore and used on its loop only. The ReplicaStore is the only writer of these records, so
// the cache never holds an old one. The size is bounded in bytes. Eviction uses the CLOCK algorithm (Corbató 1968). A
// hand passes over the slots, and drops the records that were not used since its last round.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/model/messages/messages.h"
#include "storage/records/store_engine.h"

namespace henge {

// A key with its hash, so that a shard computes the hash once for all its tables.
struct HashedKey {
  HashedKey(const RecordKey& key_in)  // NOLINT(google-explicit-constructor): hashes a plain key
      : HashedKey(key_in, absl::Hash<RecordKey>()(key_in)) {}
  HashedKey(const RecordKey& key_in, size_t hash_in) : key(key_in), hash(hash_in) {}

  const RecordKey& key;  // must outlive this
  size_t hash;
};

class RecordCache {
 public:
  // With 0 bytes the cache keeps nothing.
  explicit RecordCache(size_t bytes_max)
      : bytes_max_(bytes_max), indexes_(kIndexes, Index(0, EntryHash(), EntryEqual{&slots_})) {}
  RecordCache(const RecordCache&) = delete;
  RecordCache& operator=(const RecordCache&) = delete;

  // The slot of a record. Another record may have taken it since.
  using Place = uint32_t;
  static constexpr Place kNoPlace = UINT32_MAX;

  // Lets the processor fetch what Find() will read for keys with these hashes, and the first bytes of their records. It
  // changes nothing. One Find() waits for the memory four times in a row; here the waits of all keys overlap.
  void Prefetch(std::span<const size_t> hashes) const;

  // The record, or null if it is not cached. Valid until the next Put or Erase.
  const StoredRecord* Find(HashedKey key, Place* place = nullptr);

  // Caches `record` as the newest durable record of `key`, unless it is larger than an eighth of the cache. `last_seen`
  // is the place that Find gave for the key. It saves a look-up if the key is still there.
  void Put(HashedKey key, StoredRecord record, Place last_seen = kNoPlace);
  void Erase(HashedKey key);
  // No record of the partition that is cached now will be found.
  void Forget(PartitionId partition);
  // Removes up to `count` slots with their records. False once the cache is empty and holds no memory.
  bool Shrink(size_t count);

  size_t bytes() const { return bytes_; }
  size_t size() const;

 private:
  struct Slot {
    RecordKey key;
    StoredRecord record;
    size_t bytes = 0;   // counted against the bound; 0 = free slot
    bool used = false;  // since the hand last passed
    uint32_t life = 0;  // of its partition
  };

  // An index holds slot numbers and is searched by key, so that each key is stored only once. A growing table moves all
  // its entries at once. A large index of millions of keys would stop the loop for seconds. So there are many small
  // ones, and each entry contains half of its key's hash.
  struct Entry {
    uint32_t at;
    uint32_t hash;
  };
  // Matches the entry of any key with this hash.
  struct AnyKey {
    size_t hash;
  };
  struct EntryHash {
    using is_transparent = void;
    size_t operator()(const Entry& entry) const { return entry.hash; }
    size_t operator()(const HashedKey& key) const { return static_cast<uint32_t>(key.hash); }
    size_t operator()(AnyKey key) const { return static_cast<uint32_t>(key.hash); }
  };
  struct EntryEqual {
    using is_transparent = void;
    bool operator()(const Entry& a, const Entry& b) const { return a.at == b.at; }
    bool operator()(const Entry& entry, const HashedKey& key) const {
      return entry.hash == static_cast<uint32_t>(key.hash) && (*slots)[entry.at].key == key.key;
    }
    bool operator()(const Entry& entry, AnyKey key) const { return entry.hash == static_cast<uint32_t>(key.hash); }
    const std::deque<Slot>* slots;
  };
  using Index = absl::flat_hash_set<Entry, EntryHash, EntryEqual>;  // looked up only, never iterated
  static constexpr size_t kIndexes = 256;

  static size_t IndexNumber(size_t hash) { return (hash >> 32) % kIndexes; }
  Index& IndexOf(HashedKey key) { return indexes_[IndexNumber(key.hash)]; }
  void Unindex(HashedKey key) { IndexOf(key).erase(key); }
  static size_t BytesOf(const Slot& slot);
  Place PlaceOf(HashedKey key);
  uint32_t LifeOf(PartitionId partition) const { return lives_.empty() ? 0 : lives_[partition.value()]; }
  bool Holds(Place place, const RecordKey& key) const;
  bool Replace(Slot& slot, StoredRecord* record);
  void Free(size_t at);
  void MakeRoom(size_t bytes);
  uint32_t TakeSlot();

  size_t bytes_max_;
  size_t bytes_ = 0;
  size_t hand_ = 0;
  std::deque<Slot> slots_;
  std::vector<uint32_t> free_;  // may also name slots that Shrink() has removed
  std::vector<Index> indexes_;
  std::vector<uint32_t> lives_;  // how often each partition was forgotten; empty until the first was
};

}  // namespace henge
