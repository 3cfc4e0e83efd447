// The messages between members about a swap or a split (ControlKind::kSwaps).
//
// Pure values. docs/internals/FORMAT.md, "Swaps", has the bytes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/fields.h"
#include "core/base/ids.h"
#include "core/model/ring/record_key.h"
#include "sequencer/model/cache/cache_message.h"

namespace henge {

enum class SwapStep : uint8_t {
  kTrack = 1,        // note which of its records change here, under `number`
  kChanges = 2,      // name those that have changed, and forget the first `taken`
  kLastChanges = 3,  // the same, once all batches that are pending here are applied
  kQuiet = 4,        // answer once no job runs on it here, because of the pause `number`
  kHints = 5,        // answer if no hint is kept here for its partition
  kSwapped = 6,      // answer once it has given way here or, with a `number`, has had that exchange
  kProgress = 7,     // tell how far its conversion is, and which commands have lately crossed slots here
  // From cluster version 0.5 on:
  kStore = 8,    // store `copies` in `partition`; `taken` numbers these calls
  kItems = 9,    // give a cache's items for the first keys of `copies`; at least one
  kSettle = 10,  // as kQuiet, but win the term first, which settles what earlier ones have left in doubt
  kRoom = 11,    // answer if no backup is beginning here, and the disk has room for `taken` more bytes
  // From cluster version 0.6 on:
  kShards = 12,  // tell the number of this member's shards
};

// A record, or the item of a cache, on its way into another partition.
struct CopiedKey {
  RecordKey key;
  std::string bytes = {};  // empty: the cache has no such item
  // Only for an item:
  uint64_t ballot = 0;
  int64_t expires_at_ms = 0;
  uint32_t idle_ticks = 0;
  uint8_t frequency = 0;
  // Only for a collection in pages. A kItems asks for those from `next_page` on that have changed since the patch's
  // base, and its answer says where to go on. In a kStore, a patch with a base adds to the earlier ones.
  CachePatch patch = {};
  uint32_t next_page = 0;

  static auto Fields(auto& m) {
    return std::tie(m.key, m.bytes, m.ballot, m.expires_at_ms, m.idle_ticks, m.frequency, m.patch, m.next_page);
  }
};

struct SwapCall {
  SwapStep step = SwapStep::kProgress;
  BucketId source;  // none in the split of stored buckets
  uint64_t number = 0;
  uint64_t taken = 0;
  // Release 0.4 knows none of the following.
  std::optional<uint16_t> shard = {};         // each one notes the changes of a spread bucket for itself
  std::optional<PartitionId> split = {};      // its name
  std::optional<PartitionId> partition = {};  // only its shard answers
  std::optional<uint64_t> backlog_max = {};   // with more changes left to copy, writes are slowed down (T61)
  LayoutEpoch epoch = {};                     // of `partition`, for kStore
  Era era = {};
  std::vector<CopiedKey> copies = {};

  std::string Encode() const;
  static absl::StatusOr<SwapCall> Decode(std::string_view bytes);
  static auto Fields(auto& m) {
    return field::List(field::Between(m.step, SwapStep::kTrack, SwapStep::kProgress), m.source, field::Fixed(m.number),
                       m.taken);
  }
};

// A command that has used keys of several slots at once, which a spread bucket would refuse.
struct CrossSlotUse {
  std::string command;
  uint64_t calls = 0;
  uint64_t seconds_ago = 0;  // of the last one

  bool operator==(const CrossSlotUse&) const = default;
  static auto Fields(auto& m) { return std::tie(m.command, m.calls, m.seconds_ago); }
};

// Of the present attempt.
struct ConversionProgress {
  uint32_t segments = 0;  // of the source's 256, that have been copied
  uint64_t records = 0;   // that have been copied, including changed ones
  uint64_t behind = 0;    // changed records that wait
  std::string waits_for = {};

  bool operator==(const ConversionProgress&) const = default;
  static auto Fields(auto& m) { return std::tie(m.segments, m.records, m.behind, m.waits_for); }
};

struct SwapAnswer {
  std::vector<RecordKey> changed = {};  // the oldest first
  // Further ones. For kTrack with a shard: the member's further shards. For kRoom: the bytes of `partition`.
  // For kShards: all of the member's shards.
  uint64_t left = 0;
  ConversionProgress progress = {};
  std::vector<CrossSlotUse> crossed = {};
  std::vector<CopiedKey> items = {};  // of kItems. Not one of Fields, since release 0.4 knows none

  std::string Encode() const;
  static absl::StatusOr<SwapAnswer> Decode(std::string_view bytes);
  static auto Fields(auto& m) { return std::tie(m.changed, m.left, m.progress, m.crossed); }
};

}  // namespace henge
