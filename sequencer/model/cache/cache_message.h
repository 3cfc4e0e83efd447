// The messages about the keys of caches, as plain values. docs/internals/FORMAT.md, "Caches", has the bytes.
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

// Some pages of a collection whose item has no members (T64).
struct CachePatch {
  uint64_t base = 0;   // the ballot of the copy that has the other pages; 0 = none
  uint32_t count = 0;  // of all pages; 0: the item is whole
  std::vector<CachePage> pages = {};

  size_t bytes() const;
  static auto Fields(auto& m) { return std::tie(m.base, m.count, m.pages); }
  bool IsWellFormed() const;
  std::string Encode() const;
  static absl::StatusOr<CachePatch> Decode(std::string_view bytes);
};

// The body of a kFetchPages. The answer is a CachePatch, which is empty unless the callee is `holder` and has the copy.
struct CachePageQuestion {
  MemberId holder;
  RecordKey key;
  uint64_t ballot = 0;
  uint32_t first = 0;

  static auto Fields(auto& m) { return std::tie(m.holder, m.key, m.ballot, m.first); }
  std::string Encode() const;
  static absl::StatusOr<CachePageQuestion> Decode(std::string_view bytes);
};

// A holder that lacks pages answers a batch with this text, and then those CacheKeys with the batch's ballot.
inline constexpr std::string_view kLacksPages = "pages";

struct CacheChange {
  std::string key;
  std::string item = {};  // empty: a delete
  int64_t expires_at_ms = 0;
  uint8_t frequency = 0;
  bool is_new = true;  // false: the same value under a new ballot
  CachePatch patch = {};
};

// The changes to one cache.
struct CacheWrites {
  BucketId bucket;
  bool flushes = false;  // all keys of the partition go first
  std::vector<CacheChange> changes = {};
  // From kLevelOfCacheGaps on: the ballot of the last batch of this cache, partition and term; 0 if there was none.
  std::optional<uint64_t> previous = {};
};

// The part of a batch that is about caches.
struct CacheBatch {
  uint64_t ballot = 0;
  // The holders' processes, as the sequencer knew them when it made the batch. No other may create a key from it (T26).
  std::vector<uint64_t> processes = {};
  std::vector<CacheWrites> writes = {};

  void Write(ByteWriter* out) const;
  static CacheBatch Read(PartitionId partition, ByteReader* in);
};

// A number for each of some keys. In a kFetch it is the ballot of the caller's own copy, in a kTouch the frequency.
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
  uint64_t ballot = 0;  // 0: the holder lacks the key
  int64_t expires_at_ms = 0;
  std::string item = {};   // empty unless it is newer than the caller's
  bool has_older = false;  // the holder has keys of this cache and partition from earlier terms

  static auto Fields(auto& m) { return std::tie(m.ballot, m.expires_at_ms, m.item, m.has_older); }
};

// The answer to a kFetch, for its first keys; at least one.
struct CacheCopies {
  std::vector<CacheCopy> copies = {};

  std::string Encode() const;
  static absl::StatusOr<CacheCopies> Decode(std::string_view bytes);
  static auto Fields(auto& m) { return std::tie(m.copies); }
  bool IsWellFormed() const { return !copies.empty(); }
};

// ControlKind::kCaches: asks a member what it holds of a cache.
struct CacheQuestion {
  static constexpr uint32_t kKeysMax = 1024;

  BucketId bucket;
  uint32_t from = 0;  // a segment of the ring
  uint32_t keys = 0;  // about so many are listed
  bool asks_partitions = false;
  // From kLevelOfCacheGaps on. If it is not 0, the answer has the partitions with a batch in so many last seconds.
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
  uint64_t ballot = 0;  // the greatest that it has taken
  uint64_t gaps = 0;    // grows with each batch that it has not stored, or before which it may have missed one

  static auto Fields(auto& m) { return std::tie(m.partition, m.ballot, m.gaps); }
};

struct CacheContents {
  uint64_t count = 0;                  // of all its keys
  uint32_t end = UINT32_MAX;           // `keys` has all from the question's segment to before this one
  std::vector<std::string> keys = {};  // as stored
  // Since its last flush, the member has held or fetched keys in these partitions only.
  std::vector<PartitionId> partitions = {};
  StateVersion version = {};               // of its cluster state; none if the parts of a sum differ
  std::vector<CacheProgress> recent = {};  // it follows the other fields unless it is empty

  // Of another shard or member.
  void Add(CacheContents other);
  std::string Encode() const;
  static absl::StatusOr<CacheContents> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(m.count, m.end, m.keys, field::UpTo(m.partitions, kPartitionCount), m.version);
  }
};

}  // namespace henge
