// A sorted set for one writer and any number of readers: an array of skip lists (Pugh, 1990), one for each range of
// keys.
//
// Most steps through a large skip list miss the processor's caches. Storage keys begin with hashes, so their first bits
// lead straight to a list of a few entries. Keys that share those bits cost as much as in one skip list.
//
// Entries are never removed, and their memory belongs to the caller. One thread at a time inserts. Readers take no
// lock, and see every entry whose Insert() has returned before they began.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <vector>

#include "core/runtime/xoshiro.h"

namespace henge {

class BucketedSkipList {
 public:
  // The order of the entries, which are bytes of the caller's format.
  class Order {
   public:
    virtual int Compare(const char* a, const char* b) const = 0;
    // An entry with a smaller rank is the smaller one. The more even the ranks are, the shorter are the lists.
    virtual uint32_t Rank(const char* entry) const = 0;

   protected:
    ~Order() = default;
  };

  // Of each bucket: one line of the processor's cache.
  static constexpr size_t kBucketBytes = 64;

  // `order` outlives the list. It has 2^bucket_bits buckets, with bucket_bits from 0 to 32.
  BucketedSkipList(const Order& order, int bucket_bits);

  // For the writer. An entry needs so many bytes in front of it for its links, and an address that suits a pointer.
  size_t DrawLinkBytes();
  // For the writer. Notes in the links how many there are. It must precede Insert().
  static void Prepare(char* entry, size_t link_bytes);
  // For the writer. False if an equal entry is there; the list is unchanged then.
  bool Insert(char* entry);

  // These return an entry of the list, or null if there is none. `entry` is in the list, `bound` needn't be.
  const char* First() const { return FirstFrom(0); }
  const char* Last() const { return LastBefore(buckets_); }
  const char* Next(const char* entry) const;
  const char* AtLeast(const char* bound) const;
  const char* AtMost(const char* bound) const;
  const char* Below(const char* bound) const;

  // Of the buckets that are in use, without the entries and their links. Any thread.
  size_t bytes() const { return used_count_.load(std::memory_order_relaxed) * kBucketBytes; }

 private:
  static constexpr int kLevels = kBucketBytes / sizeof(char*);
  // For each level, the last entry before some bound, or the head of its bucket.
  using Path = std::array<char*, kLevels>;

  size_t BucketOf(const char* entry) const { return uint64_t{order_.Rank(entry)} >> shift_; }
  // A head has links in front of it, as an entry has.
  char* HeadOf(size_t bucket) const { return heads_ + (bucket + 1) * kBucketBytes; }
  // Fills `path`, and returns the bucket's first entry that is not less than `bound`. A null bound is beyond all.
  char* Search(size_t bucket, const char* bound, Path* path) const;
  // The same for a `path` that leads to a place before `bound` in its bucket.
  char* SearchOnwards(const char* bound, Path* path) const;
  // From level `top` of `at`, which is less than `bound`. `beyond` is null, or an entry that is not.
  char* Descend(char* at, int top, char* beyond, const char* bound, Path* path) const;
  void MarkUsed(size_t bucket);
  const char* FirstFrom(size_t bucket) const;
  const char* LastBefore(size_t bucket) const;

  const Order& order_;
  const int shift_;
  const size_t buckets_;
  const std::unique_ptr<char, decltype(&std::free)> memory_;
  char* heads_;                              // in memory_, at the start of a cache line
  std::vector<std::atomic<uint64_t>> used_;  // a bit for each bucket that has an entry
  std::atomic<size_t> used_count_ = 0;
  // The writer's:
  Xoshiro random_{1};
  size_t last_bucket_ = 0;
  Path last_path_{};  // to the place right behind the last insert
};

}  // namespace henge
