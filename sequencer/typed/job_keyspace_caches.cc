// The part of a job's keyspace that serves only caches: the metadata of keys (CacheMarks), flushes, and the memory
// limit.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/model/ring/bucket_changes.h"
#include "sequencer/typed/job_keyspace.h"

namespace henge {
namespace {

std::string CachedCollectionTooLarge(size_t bytes_max, bool knows_pages) {
  return absl::StrCat("OOM a collection in a cache may take at most ", bytes_max, " bytes of memory",
                      knows_pages ? ", which is a tenth of the cache or 1 MiB: remove members, or raise --max-memory"
                                  : " before cluster version 0.5: remove members, or finish the upgrade");
}

// Returns the OOM error. It begins with Redis's own words, which clients match.
std::string CacheIsFull(EvictionPolicy policy) {
  return absl::StrCat("OOM command not allowed when used memory > 'maxmemory'. The cache is full, and ", NameOf(policy),
                      policy == EvictionPolicy::kNoEviction ? " evicts nothing" : " evicts only keys with a TTL",
                      ": delete keys, or change --max-memory or --eviction");
}

}  // namespace

// Flushes a cache as a whole instead of deleting its keys one by one, because this node can't list them all: other
// owners may hold a key that this node has evicted (T27). The real flush waits for CloseCache(), since the run may be
// undone. Until then, the run deletes each key that it meets.
bool JobKeyspace::Flush() {
  if (!is_cache() || !bucket_->tablets.is_together()) return false;
  flushes_ = true;
  for (const Use& use : used_) DeleteFlushed(*use.key);
  // Each flush counts against the run's memory limit, so that a script can't flush endlessly.
  held_bytes_ += used_.size() * sizeof(Use);
  CheckSize();
  return true;
}

void JobKeyspace::DeleteFlushed(LoadedKey& key) {
  if (key.ready && key.type() != KeyType::kNone) Write(key, [&] { key.Delete(write_); });
}

CacheMarks JobKeyspace::MarksOf(std::string_view key) {
  return TypeOf(key) == KeyType::kNone ? CacheMarks() : Read(key).marks;
}

void JobKeyspace::SetMarks(std::string_view key, const CacheMarks& marks) {
  LoadedKey& found = Read(key);
  if (found.type() != KeyType::kNone) Write(found, [&] { found.marks = marks; });
}

CacheHistory JobKeyspace::HistoryOf(std::string_view key) {
  const LoadedKey& found = Read(key);
  const CacheEntry* const entry = HasWritten(found) ? nullptr : cache_->table.Find(tenure_.partition(), found.key.key);
  if (entry == nullptr || found.read_in == run_) return {.was_read = found.read_in == run_};
  return {entry->was_read, (tenure_.core.voter.caches().now().tick - entry->used) / kCacheTicksPerSecond};
}

void JobKeyspace::NoteRead(std::string_view key, bool hit) {
  ++(hit ? hits_ : misses_);
  if (CountsUses()) Read(key).read_in = run_;
}

bool JobKeyspace::CacheHasCapacityFor(int64_t growth) const {
  const CacheTable& table = cache_->table;
  if (!flushes_) return table.HasCapacityFor(static_cast<size_t>(std::max<int64_t>(unevictable_growth_ + growth, 0)));
  size_t bytes = 0;
  for (const Use& use : used_) bytes += use.key->HeldCacheBytes();
  return bytes <= table.settings().bytes_max;
}

void JobKeyspace::CheckCacheCapacity() {
  HENGE_CHECK(is_cache());
  const CacheTable& table = cache_->table;
  int64_t growth = 0;
  int64_t unevictable = 0;
  const bool was_aborted = aborted();
  const bool knows_pages = ring_->state().level >= kLevelOfCachePages;
  const size_t collection_bytes_max =
      knows_pages ? first_bucket_->cache.value_or(CacheSettings()).collection_bytes_max() : kValueBytesMax;
  for (const Undo& before : std::span(undo_).subspan(first_undo_)) {
    const LoadedKey& key = *before.key;
    const size_t bytes = key.HeldCacheBytes();
    const auto more = static_cast<int64_t>(bytes - before.cache_bytes);
    growth += more;
    if (!table.MayEvict(key.head.expires_at_ms() != 0)) unevictable += more;
    if (more > 0 && key.member_bytes() > collection_bytes_max) {
      Abort(CachedCollectionTooLarge(collection_bytes_max, knows_pages));
    } else if (more > 0 && bytes > table.settings().bytes_max) {
      Abort(absl::StrCat("OOM the value takes ", bytes, " bytes of memory, and the whole cache has ",
                         table.settings().bytes_max, ": store less, or raise --max-memory"));
    }
  }
  if (growth > 0 && !table.MayEvict(/*expires=*/false) && !CacheHasCapacityFor(growth)) {
    Abort(CacheIsFull(table.settings().eviction));
  }
  refused_ = aborted() && !was_aborted;
  if (!aborted()) unevictable_growth_ += unevictable;
}

std::shared_ptr<void> JobKeyspace::CloseCache(const SequencedRequest& request) {
  HENGE_CHECK(is_cache());
  const bool mutates = IsMutation(request.request.op);
  if (flushes_) {
    const uint64_t flushed_at = tenure_.caches.Flush(first_bucket_->id);
    for (const Use& use : used_) use.key->flushed_at = flushed_at;
  }
  const bool resends = job_.watch_use == WatchUse::kRefill;
  for (const Use& use : used_)
    tenure_.caches.Close(use.key, {use.key->read_in == run_, HasWritten(*use.key), mutates, resends});
  cache_->metrics.hits += hits_ * request.readers;
  cache_->metrics.misses += misses_ * request.readers;
  if (refused_) ++cache_->metrics.refusals;
  if (unevictable_growth_ <= 0) return nullptr;
  const auto bytes = static_cast<size_t>(unevictable_growth_);
  cache_->table.usage()->reserved += bytes;
  return {nullptr, [usage = cache_->table.usage(), bytes](void*) { usage->reserved -= bytes; }};
}

}  // namespace henge
