// The typed keys that one shard's sequencer holds in memory.
//
// Owned by the TypedSequencer, on its loop. A key stays while a job, a load or a batch points to it. When memory is
// short, the other keys are unloaded, beginning with those not used recently. There are three memory limits: for keys
// with a single record, for large collections with further records (pages), and for the keys of caches. A cache's large
// collections count against the second limit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "core/model/ring/record_key.h"
#include "core/runtime/executor.h"
#include "redis/model/types/cache_marks.h"
#include "redis/model/types/key_use.h"
#include "redis/model/types/typed_key.h"
#include "sequencer/model/absent_keys.h"
#include "sequencer/model/cache/cache_entry.h"
#include "sequencer/model/collection_memory.h"

namespace henge {

struct LoadedKey : TypedKey {
  RecordKey key;
  uint64_t tenure = 0;
  // True if jobs may use `head`: it includes this node's stored record, and a majority has it or will get it with the
  // batch numbered `batch`.
  bool ready = false;
  bool rewritten = false;  // True if this node's record has been written since the key was loaded.
  uint32_t changes = 0;    // Counts the changes that others have made to this node's record.
  uint64_t batch = 0;      // The number of the last batch with this key.
  size_t batch_bytes = 0;  // The key's bytes in that batch.
  // An era (a round of tombstone collection) after the last write that earlier sequencers made to `head`. Once the
  // owners refuse all writes from before this era, no page of those writes can still be in flight (T15).
  Era paged_before;
  bool in_upkeep = false;
  std::optional<TimerId> expiry_timer;
  int64_t timed_expiry_ms = 0;
  // TenureCaches maintains the next group of fields.
  bool in_cache = false;
  bool is_new = false;  // True if the key was written since its last batch.
  // True if the cluster version allows a cache to send only the changed pages of a collection.
  bool may_use_pages = false;
  // True if the cached copy with the version `ballot` is divided into the pages that the collection had at that time.
  bool held_in_pages = false;
  uint8_t frequency = 0;
  CacheMarks marks;
  uint64_t ballot = 0;      // The ballot (term and sequence number) of the key's last batch.
  uint64_t flushed_at = 0;  // The ballot of the cache's last flush before the key was loaded.
  // The ballot with which all pages of the key were last resent, for a replica that lacked some.
  uint64_t refilled_at = 0;
  // The ids (LoadedKeys::NewMark) of the runs or commands that last read, used, saved for undo, and created the key.
  // JobKeyspace sets them.
  uint64_t read_in = 0;
  uint64_t used_in = 0;
  uint64_t saved_in = 0;
  uint64_t created_in = 0;
  KeyUse use;
  // LoadedKeys maintains the remaining fields.
  size_t counted_bytes = 0;
  enum class Kind : uint8_t { kWhole, kPaged, kCached } counted_as = Kind::kWhole;
  bool recent = true;

  // Returns whether a cache sends only the key's changed pages, instead of the whole value.
  bool UsesPages() const { return may_use_pages && IsCollection(type()) && collection->live_pages() > 1; }
  size_t BatchBytes() const {
    return in_cache && !(held_in_pages && UsesPages()) ? CacheBytes() : ChangedBytes(key.key.size());
  }
  size_t HeldCacheBytes() const { return type() == KeyType::kNone ? 0 : CacheBytes(); }
  // Estimates the key's memory in a cache's table. The estimate is never too low, unless the key uses pages.
  size_t CacheBytes() const {
    constexpr size_t kMarkBytes = 8;
    if (UsesPages()) return CacheEntry::MemoryFor(key.key.size() + kMarkBytes) + member_bytes();
    return CacheEntry::MemoryFor(key.key.size() + kMarkBytes + head.string.text().size() + member_bytes());
  }
};
using LoadedKeyPtr = std::shared_ptr<LoadedKey>;

class LoadedKeys {
 public:
  LoadedKeys(Executor& loop, size_t bytes_max) : loop_(loop), bytes_max_(bytes_max) {}

  void UseMemory(std::shared_ptr<CollectionMemory> memory) { memory_ = std::move(memory); }

  // Returns the key, and adds it if necessary. The key isn't `ready` if it is new, or was loaded under another `tenure`
  // id.
  const LoadedKeyPtr& Of(const RecordKey& key, uint64_t tenure);
  // Returns the key, or null if it is not in memory. This doesn't count as a use.
  const LoadedKey* Peek(const RecordKey& key) const;
  bool WasUsedIn(uint64_t run, const RecordKey& key) const;
  // Notes that somebody other than the sequencer writes `record` here. Returns false if the record brings nothing new.
  bool OnWrite(const RecordKey& key, const Object& record);
  // Returns the loaded key to which `record` belongs, or null, and sets `page` to the record's page number. This
  // doesn't count as a use.
  LoadedKey* PeekOfRecord(const RecordKey& record, PageNumber* page);
  // Notes that the replica writes a record from one of this sequencer's own batches. If `stored` is set, it summarizes
  // exactly the record that the Tenure with the id `minter` has made.
  void OnOwnWrite(const RecordKey& key, uint64_t minter, const std::optional<RecordSummary>& stored);
  // Updates the memory counted for `key` after a change. The key must belong to its partition's current Tenure.
  void Recount(LoadedKey& key);
  void Trim();
  // Unloads the key, unless it is in use.
  void Unload(const RecordKey& key);
  // Unloads the keys for which `is_unwanted` holds. Returns false if some of them are in use, and so have stayed.
  bool UnloadAll(absl::FunctionRef<bool(const RecordKey&)> is_unwanted);

  // Returns the size beyond which no command may grow a collection. A merge of replicas may still exceed it, so
  // IsTooLarge() allows a quarter more.
  size_t collection_bytes_max() const { return memory_->bytes_max; }
  bool IsTooLarge(const LoadedKey& key) const { return key.member_bytes() > memory_->bytes_max / 4 * 5; }
  size_t command_bytes_max() const { return memory_->command_bytes_max; }
  // Returns whether a job may use the key. If the collection is too large to load, the job may use the key but not its
  // members.
  bool IsLoaded(const LoadedKey& key) const { return key.ready && (key.complete() || IsTooLarge(key)); }

  // Returns the table of the absent keys that clients WATCH. Callers must Forget() a key there when they create the
  // key, or receive a record that may create it.
  AbsentKeys& absent() { return absent_; }

  void ForEach(absl::FunctionRef<void(const LoadedKey&)> visit) const;
  size_t bytes() const { return whole_.bytes + paged_.bytes + cached_.bytes; }
  // Returns the size of the largest key with pages. Once that key is unloaded, the next largest counts only when it
  // changes.
  size_t largest_bytes() const { return largest_ == nullptr ? 0 : largest_->counted_bytes; }
  // Returns a counter that grows whenever a record from elsewhere may have made a key unusable for jobs.
  uint64_t news() const { return news_; }
  // Returns the next value of a counter that gives ids to runs and commands, and so orders them in time.
  uint64_t NewMark() { return ++marks_; }
  // Returns the NewMark() value of the newest write to a key that has since been unloaded. Keys of caches don't count.
  uint64_t last_unloaded_write() const { return last_unloaded_write_; }
  // Remembers that another site has written the key, because a list of keys made earlier may lack it. The oldest such
  // entries are evicted.
  void NoteArrival(const RecordKey& key);
  // Returns the NewMark() value of the newest entry that NoteArrival() has evicted.
  uint64_t last_forgotten_arrival() const { return last_forgotten_arrival_; }
  void ForEachArrivalSince(uint64_t mark, absl::FunctionRef<void(const RecordKey&)> visit) const;

 private:
  using Place = std::list<LoadedKeyPtr>::iterator;
  struct Group {
    std::list<LoadedKeyPtr> order;  // The first key is the next one to be unloaded.
    size_t bytes = 0;
  };

  struct Found {
    Place place;
    PageNumber page = 0;
  };

  // Returns the loaded key to which the record `key` belongs, whether it is that key's main record or one of its pages.
  std::optional<Found> FindOfRecord(const RecordKey& key);
  Group& GroupOf(const LoadedKey& key) {
    return key.counted_as == LoadedKey::Kind::kWhole   ? whole_
           : key.counted_as == LoadedKey::Kind::kPaged ? paged_
                                                       : cached_;
  }
  void Count(LoadedKey& key, size_t bytes);
  void Trim(Group& group, absl::FunctionRef<bool()> is_full);
  void Drop(Place place);

  Executor& loop_;
  const size_t bytes_max_;
  std::shared_ptr<CollectionMemory> memory_ = std::make_shared<CollectionMemory>(SIZE_MAX / 4, 1);
  uint64_t news_ = 0;
  uint64_t marks_ = 0;
  uint64_t last_unloaded_write_ = 0;
  // The keys that other sites have written, each with its NewMark() value, oldest first.
  std::deque<std::pair<uint64_t, RecordKey>> arrivals_;
  size_t arrival_bytes_ = 0;
  uint64_t last_forgotten_arrival_ = 0;
  AbsentKeys absent_;
  const LoadedKey* largest_ = nullptr;
  Group whole_;  // The keys that consist of a single record.
  Group paged_;
  Group cached_;
  absl::flat_hash_map<std::pair<BucketId, std::string_view>, Place> places_;
};

}  // namespace henge
