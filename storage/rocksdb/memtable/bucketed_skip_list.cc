#include "storage/rocksdb/memtable/bucketed_skip_list.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "core/base/check.h"

namespace henge {
namespace {

constexpr size_t kBucketsPerWord = 64;
// One entry of four reaches the next level.
constexpr int kBitsPerLevel = 2;

// The links lie in front of the entry, the lowest level nearest to it.
std::atomic_ref<char*> Link(const char* entry, int level) {
  return std::atomic_ref(reinterpret_cast<char**>(const_cast<char*>(entry))[-1 - level]);
}

char* Follow(const char* entry, int level) { return Link(entry, level).load(std::memory_order_acquire); }

// The links and the key of an entry often lie in two lines of the cache, which then load at the same time.
void PrefetchEntry(const char* entry) {
  constexpr ptrdiff_t kUsualKeyBytes = 32;
  if (entry == nullptr) return;
  __builtin_prefetch(entry - sizeof(char*));
  __builtin_prefetch(entry + kUsualKeyBytes);
}

}  // namespace

// With calloc() the pages of unused buckets stay untouched, so an idle store doesn't pay for them.
BucketedSkipList::BucketedSkipList(const Order& order, int bucket_bits)
    : order_(order),
      shift_(32 - bucket_bits),
      buckets_(size_t{1} << bucket_bits),
      memory_(static_cast<char*>(std::calloc(buckets_ + 1, kBucketBytes)), &std::free),
      used_((buckets_ + kBucketsPerWord - 1) / kBucketsPerWord) {
  HENGE_CHECK(memory_ != nullptr);
  heads_ = memory_.get() + -reinterpret_cast<uintptr_t>(memory_.get()) % kBucketBytes;
}

size_t BucketedSkipList::DrawLinkBytes() {
  const int levels = std::min(kLevels, 1 + std::countr_zero(random_.Next64()) / kBitsPerLevel);
  return static_cast<size_t>(levels) * sizeof(char*);
}

// The lowest link holds the number until Insert() sets it.
void BucketedSkipList::Prepare(char* entry, size_t link_bytes) {
  const int levels = static_cast<int>(link_bytes / sizeof(char*));
  std::memcpy(entry - sizeof(char*), &levels, sizeof(levels));
}

bool BucketedSkipList::Insert(char* entry) {
  int levels = 0;
  std::memcpy(&levels, entry - sizeof(char*), sizeof(levels));
  const size_t bucket = BucketOf(entry);
  Path path = last_path_;
  const bool is_behind_last = path[0] != nullptr && bucket == last_bucket_ && order_.Compare(path[0], entry) < 0;
  const char* next = is_behind_last ? SearchOnwards(entry, &path) : Search(bucket, entry, &path);
  if (next != nullptr && order_.Compare(next, entry) == 0) return false;
  last_bucket_ = bucket;
  last_path_ = path;
  // From the lowest level up, so that a reader who finds the entry can go on below it.
  for (int level = 0; level < levels; ++level) {
    Link(entry, level).store(Follow(last_path_[level], level), std::memory_order_relaxed);
    Link(last_path_[level], level).store(entry, std::memory_order_release);
    last_path_[level] = entry;
  }
  MarkUsed(bucket);
  return true;
}

void BucketedSkipList::MarkUsed(size_t bucket) {
  std::atomic<uint64_t>& word = used_[bucket / kBucketsPerWord];
  const uint64_t bit = uint64_t{1} << bucket % kBucketsPerWord;
  if ((word.load(std::memory_order_relaxed) & bit) != 0) return;
  word.fetch_or(bit, std::memory_order_release);
  used_count_.fetch_add(1, std::memory_order_relaxed);
}

// The records of a batch come in order, and so do the partitions of a move. Such a search climbs only as high as the
// distance from the last insert needs, however long the list is.
char* BucketedSkipList::SearchOnwards(const char* bound, Path* path) const {
  int level = 0;
  for (; level < kLevels - 1; ++level) {
    char* const next = Follow((*path)[level], level);
    if (next != nullptr && order_.Compare(next, bound) < 0) continue;
    if (level == 0) return next;
    return Descend((*path)[level - 1], level - 1, next, bound, path);
  }
  return Descend((*path)[level], level, nullptr, bound, path);
}

char* BucketedSkipList::Search(size_t bucket, const char* bound, Path* path) const {
  return Descend(HeadOf(bucket), kLevels - 1, nullptr, bound, path);
}

char* BucketedSkipList::Descend(char* at, int top, char* beyond, const char* bound, Path* path) const {
  for (int level = top; level >= 0; --level) {
    char* next = Follow(at, level);
    while (next != nullptr && next != beyond) {
      // Each entry misses the processor's caches. The one to compare next, if this one is too great, loads meanwhile.
      if (level > 0) PrefetchEntry(Follow(at, level - 1));
      PrefetchEntry(next);
      if (bound != nullptr && order_.Compare(next, bound) >= 0) break;
      at = next;
      next = Follow(at, level);
    }
    beyond = next;
    (*path)[level] = at;
  }
  return beyond;
}

const char* BucketedSkipList::Next(const char* entry) const {
  const char* next = Follow(entry, 0);
  if (next == nullptr) next = FirstFrom(BucketOf(entry) + 1);
  if (next != nullptr) __builtin_prefetch(Follow(next, 0));  // a flush passes all entries
  return next;
}

const char* BucketedSkipList::AtLeast(const char* bound) const {
  const size_t bucket = BucketOf(bound);
  Path path;
  const char* found = Search(bucket, bound, &path);
  return found != nullptr ? found : FirstFrom(bucket + 1);
}

const char* BucketedSkipList::AtMost(const char* bound) const {
  const char* found = AtLeast(bound);
  return found != nullptr && order_.Compare(found, bound) == 0 ? found : Below(bound);
}

const char* BucketedSkipList::Below(const char* bound) const {
  const size_t bucket = BucketOf(bound);
  Path path;
  Search(bucket, bound, &path);
  return path[0] != HeadOf(bucket) ? path[0] : LastBefore(bucket);
}

const char* BucketedSkipList::FirstFrom(size_t bucket) const {
  for (; bucket < buckets_; bucket += kBucketsPerWord - bucket % kBucketsPerWord) {
    const uint64_t bits = used_[bucket / kBucketsPerWord].load(std::memory_order_acquire) >> bucket % kBucketsPerWord;
    if (bits != 0) return Follow(HeadOf(bucket + static_cast<size_t>(std::countr_zero(bits))), 0);
  }
  return nullptr;
}

const char* BucketedSkipList::LastBefore(size_t bucket) const {
  while (bucket > 0) {
    const size_t last = bucket - 1;
    const size_t bits_above = kBucketsPerWord - 1 - last % kBucketsPerWord;
    const uint64_t bits = used_[last / kBucketsPerWord].load(std::memory_order_acquire) << bits_above;
    if (bits != 0) {
      Path path;
      Search(last - static_cast<size_t>(std::countl_zero(bits)), nullptr, &path);
      return path[0];
    }
    bucket = last - last % kBucketsPerWord;
  }
  return nullptr;
}

}  // namespace henge
