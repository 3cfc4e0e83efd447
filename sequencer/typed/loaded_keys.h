// The typed keys that one shard's sequencer holds in memory.
//
// Owned by the TypedSequencer, on its loop. A key stays for as long as a job, a load or a batch points to it. The
// others go when memory is short, those first that were not used lately. Keys with pages have a limit of their own.
// So do those of caches, which are in memory anyway; but their large collections count as keys with pages.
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
  bool ready = false;      // the head includes this node's record, and a majority has it or gets it with `batch`
  bool rewritten = false;  // this node's record has been written since the key came into memory
  uint32_t changes = 0;    // of this node's record, by others
  uint64_t batch = 0;      // the number of the last one with this key
  size_t batch_bytes = 0;  // that it has in that one
  // From this floor on, the owners have all pages that other tenures have written with the versions in `head` (T15).
  Era paged_before;
  bool in_upkeep = false;
  std::optional<TimerId> expiry_timer;
  int64_t timed_expiry_ms = 0;
  // Of TenureCaches.
  bool in_cache = false;
  bool is_new = false;         // it was written since its last batch
  bool may_use_pages = false;  // the cluster knows patches
  bool held_in_pages = false;  // the copy of `ballot` has the same pages as the collection had then
  uint8_t frequency = 0;
  CacheMarks marks;
  uint64_t ballot = 0;       // of its last batch
  uint64_t flushed_at = 0;   // the last flush before it was loaded
  uint64_t refilled_at = 0;  // the ballot that has ended its last refill
  // Marks of JobKeyspace.
  uint64_t read_in = 0;
  uint64_t used_in = 0;
  uint64_t saved_in = 0;
  uint64_t created_in = 0;
  KeyUse use;
  // Of LoadedKeys.
  size_t counted_bytes = 0;
  enum class Kind : uint8_t { kWhole, kPaged, kCached } counted_as = Kind::kWhole;
  bool recent = true;

  // Whether a cache sends its changed pages, and not the whole value.
  bool UsesPages() const { return may_use_pages && IsCollection(type()) && collection->live_pages() > 1; }
  size_t BatchBytes() const {
    return in_cache && !(held_in_pages && UsesPages()) ? CacheBytes() : ChangedBytes(key.key.size());
  }
  size_t HeldCacheBytes() const { return type() == KeyType::kNone ? 0 : CacheBytes(); }
  // About its memory in the table of a cache; at least that, unless it uses pages.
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

  // Not ready if it is new, or was loaded in another tenure.
  const LoadedKeyPtr& Of(const RecordKey& key, uint64_t tenure);
  // Null if it is not in memory. This counts as no use.
  const LoadedKey* Peek(const RecordKey& key) const;
  bool WasUsedIn(uint64_t run, const RecordKey& key) const;
  // Somebody else writes `record` here. Returns false if that is no news.
  bool OnWrite(const RecordKey& key, const Object& record);
  // The key in memory that the record belongs to, or null. `page` gets the record's number. This counts as no use.
  LoadedKey* PeekOfRecord(const RecordKey& record, PageNumber* page);
  // This node's replica writes one of the sequencer's records. With `stored`, the tenure `minter` has minted just that.
  void OnOwnWrite(const RecordKey& key, uint64_t minter, const std::optional<RecordSummary>& stored);
  // A key of the present tenure has changed.
  void Recount(LoadedKey& key);
  void Trim();
  // Unless it is in use.
  void Unload(const RecordKey& key);
  // Unloads the keys for which `is_unwanted` holds. Returns false if some of them are in use, and so have stayed.
  bool UnloadAll(absl::FunctionRef<bool(const RecordKey&)> is_unwanted);

  // No collection grows beyond this. But a merge may pass it, so a load gives up only some way above it.
  size_t collection_bytes_max() const { return memory_->bytes_max; }
  bool IsTooLarge(const LoadedKey& key) const { return key.member_bytes() > memory_->bytes_max / 4 * 5; }
  size_t command_bytes_max() const { return memory_->command_bytes_max; }
  // Whether a job may use it. Of a collection that is too large, that may use only the head.
  bool IsLoaded(const LoadedKey& key) const { return key.ready && (key.complete() || IsTooLarge(key)); }

  // Whoever creates a key, or gets a record that may have, makes this table forget it.
  AbsentKeys& absent() { return absent_; }

  void ForEach(absl::FunctionRef<void(const LoadedKey&)> visit) const;
  size_t bytes() const { return whole_.bytes + paged_.bytes + cached_.bytes; }
  // Of one key with pages. After the largest one has gone, the next one counts only once it changes.
  size_t largest_bytes() const { return largest_ == nullptr ? 0 : largest_->counted_bytes; }
  // Grows whenever a record from elsewhere may have made a key unfit for jobs.
  uint64_t news() const { return news_; }
  // Above all earlier ones.
  uint64_t NewMark() { return ++marks_; }
  // The newest mark with which a stored key was written that is no longer loaded.
  uint64_t last_unloaded_write() const { return last_unloaded_write_; }
  // Another site has written the key. A listing that was asked for before may lack it. The oldest such notes give way.
  void NoteArrival(const RecordKey& key);
  // The mark of the newest note that has given way.
  uint64_t last_forgotten_arrival() const { return last_forgotten_arrival_; }
  void ForEachArrivalSince(uint64_t mark, absl::FunctionRef<void(const RecordKey&)> visit) const;

 private:
  using Place = std::list<LoadedKeyPtr>::iterator;
  struct Group {
    std::list<LoadedKeyPtr> order;  // the first one goes next
    size_t bytes = 0;
  };

  struct Found {
    Place place;
    PageNumber page = 0;
  };

  // The loaded key that the record belongs to.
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
  std::deque<std::pair<uint64_t, RecordKey>> arrivals_;  // with their marks, ascending
  size_t arrival_bytes_ = 0;
  uint64_t last_forgotten_arrival_ = 0;
  AbsentKeys absent_;
  const LoadedKey* largest_ = nullptr;
  Group whole_;  // each is one record
  Group paged_;
  Group cached_;
  absl::flat_hash_map<std::pair<BucketId, std::string_view>, Place> places_;
};

}  // namespace henge
