// The messages about the keys of caches, as plain values. docs/internals/FORMAT.md, "Caches", describes the encoding.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/byte_codec.h"
#include "core/base/fields.h"
#include "core/model/ring/record_key.h"

namespace henge {

struct CachePage {
  uint32_t number = 0;
  std::string members = {};

  static auto Fields(auto& m) { return std::tie(m.number, m.members); }
};

// Some pages of a large cached collection. Such a collection keeps its members in pages, so that a write replicates
// only the changed pages (T64).
struct CachePatch {
  uint64_t base = 0;   // The ballot (version) of the earlier copy that supplies the other pages, or 0 if there is none.
  uint32_t count = 0;  // The collection's total number of pages. 0 means that the item holds the whole value.
  std::vector<CachePage> pages = {};

  size_t bytes() const;
  static auto Fields(auto& m) { return std::tie(m.base, m.count, m.pages); }
  bool IsWellFormed() const;
  std::string Encode() const;
  static absl::StatusOr<CachePatch> Decode(std::string_view bytes);
};

// The body of a kFetchPages request, which asks `holder` for pages of a large collection. The reply is a CachePatch. It
// is empty unless the receiver is `holder` and has the requested copy.
struct CachePageQuestion {
  MemberId holder;
  RecordKey key;
  uint64_t ballot = 0;
  uint32_t first = 0;

  static auto Fields(auto& m) { return std::tie(m.holder, m.key, m.ballot, m.first); }
  std::string Encode() const;
  static absl::StatusOr<CachePageQuestion> Decode(std::string_view bytes);
};

// The prefix of a holder's reply to a batch if the holder lacks pages of some large collections in the batch. A
// CacheKeys follows, which lists those keys, each with the batch's ballot.
inline constexpr std::string_view kLacksPages = "pages";

struct CacheChange {
  std::string key;
  std::string item = {};  // An empty item deletes the key.
  int64_t expires_at_ms = 0;
  uint8_t frequency = 0;
  bool is_new = true;  // If false, the change only rewrites the same value under a new ballot.
  CachePatch patch = {};
};

// The changes to one cache.
struct CacheWrites {
  BucketId bucket;
  bool flushes = false;  // If true, all keys of the partition are deleted before `changes` apply.
  std::vector<CacheChange> changes = {};
  // The ballot of the previous batch for this cache, partition and term, or 0 if there was none. It lets a holder
  // notice a missed batch. Set only from release level kLevelOfCacheGaps on.
  std::optional<uint64_t> previous = {};
};

// The part of a batch that changes caches.
struct CacheBatch {
  uint64_t ballot = 0;
  // The holders' process ids, as the sequencer knew them when it made the batch. A process that is not listed must not
  // store values from this batch, because it may have lost a newer value in its restart (T26).
  std::vector<uint64_t> processes = {};
  std::vector<CacheWrites> writes = {};

  void Write(ByteWriter* out) const;
  static CacheBatch Read(PartitionId partition, ByteReader* in);
};

// A list of keys, each with a number. In a kFetch request the number is the ballot of the caller's own copy. In a
// kTouch request it is the key's LFU counter.
struct CacheKeys {
  struct Key {
    RecordKey name;
    uint64_t number = 0;
  };
  std::vector<Key> keys = {};

  std::string Encode() const;
  static absl::StatusOr<CacheKeys> Decode(std::string_view bytes, PartitionId partition);
};

struct CacheCopy {
  uint64_t ballot = 0;  // 0 if the holder lacks the key.
  int64_t expires_at_ms = 0;
  std::string item = {};   // Empty unless the holder's copy is newer than the caller's.
  bool has_older = false;  // True if the holder has keys of this cache and partition from earlier terms.

  static auto Fields(auto& m) { return std::tie(m.ballot, m.expires_at_ms, m.item, m.has_older); }
};

// The reply to a kFetch request. It covers a prefix of the requested keys, at least one.
struct CacheCopies {
  std::vector<CacheCopy> copies = {};

  std::string Encode() const;
  static absl::StatusOr<CacheCopies> Decode(std::string_view bytes);
  static auto Fields(auto& m) { return std::tie(m.copies); }
  bool IsWellFormed() const { return !copies.empty(); }
};

// The body of ControlKind::kCaches, which asks a member what it holds of a cache.
struct CacheQuestion {
  static constexpr uint32_t kKeysMax = 1024;

  BucketId bucket;
  uint32_t from = 0;  // The segment of the ring at which the listing of keys begins.
  uint32_t keys = 0;  // The approximate number of keys to list.
  bool asks_partitions = false;
  // If not 0, the reply lists the partitions that had a batch within this many seconds. Used only from release level
  // kLevelOfCacheGaps on.
  uint32_t recent_s = 0;

  std::string Encode() const;
  static absl::StatusOr<CacheQuestion> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(m.bucket, m.from, field::UpTo(m.keys, kKeysMax), m.asks_partitions);
  }
};

// How far a holder has followed the batches of one partition.
struct CacheProgress {
  PartitionId partition;
  uint64_t ballot = 0;  // The greatest ballot (term and sequence number) of a batch that the holder has received.
  uint64_t gaps = 0;    // Counts the batches that the holder didn't store, or before which it may have missed one.

  static auto Fields(auto& m) { return std::tie(m.partition, m.ballot, m.gaps); }
};

struct CacheContents {
  uint64_t count = 0;                  // The number of all keys that the member holds.
  uint32_t end = UINT32_MAX;           // `keys` is complete for the segments in [CacheQuestion::from, end).
  std::vector<std::string> keys = {};  // The keys in their stored form.
  // The only partitions in which the member has held or fetched keys since the cache was last flushed.
  std::vector<PartitionId> partitions = {};
  // The version of the member's cluster state, or 0 if Add() has combined different versions.
  StateVersion version = {};
  std::vector<CacheProgress> recent = {};  // Encoded after the other fields, and only if it isn't empty.

  // Adds the contents of another shard or member.
  void Add(CacheContents other);
  std::string Encode() const;
  static absl::StatusOr<CacheContents> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(m.count, m.end, m.keys, field::UpTo(m.partitions, kPartitionCount), m.version);
  }
};

}  // namespace henge
