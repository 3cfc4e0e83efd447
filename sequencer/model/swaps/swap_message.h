// The messages between members about a swap, in which a new bucket replaces an old one, or about a tablet split
// (ControlKind::kSwaps).
//
// Pure values. docs/internals/FORMAT.md, "Swaps", describes the encoding.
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
  kTrack = 1,        // start to track which records of the source change here, for the attempt `number`
  kChanges = 2,      // list the changed records, and forget the first `taken`
  kLastChanges = 3,  // like kChanges, once all batches that are pending here are applied
  kQuiet = 4,        // answer once the pause `number` has stopped all jobs on the source here
  kHints = 5,        // answer if no hint is kept here for the source's partition
  kSwapped = 6,      // answer once the source is replaced here or, with a `number`, has had that exchange
  kProgress = 7,     // report the conversion's progress, and the commands that have recently crossed slots here
  // From cluster version 0.5 on:
  kStore = 8,       // store `copies` in `partition`; `taken` numbers these calls
  kItems = 9,       // return a cache's items for the first keys of `copies`, at least one
  kSettle = 10,     // like kQuiet, but first become sequencer, which resolves earlier sequencers' unfinished batches
  kCheckDisk = 11,  // answer if no backup is beginning here, and the disk has `taken` bytes free
  // From cluster version 0.6 on:
  kShards = 12,  // tell the number of this member's shards
};

// A record, or the item of a cache, on its way into another partition.
struct CopiedKey {
  RecordKey key;
  std::string bytes = {};  // Empty if the cache has no such item.
  // The next four fields are set only for a cache's item.
  uint64_t ballot = 0;
  int64_t expires_at_ms = 0;
  uint32_t idle_ticks = 0;
  uint8_t frequency = 0;
  // The last two fields are set only for a collection that is copied page by page. A kItems call asks for the pages
  // from `next_page` on that have changed since `patch.base`, and `next_page` in its reply says where to continue. In a
  // kStore call, a patch with a base adds to the patches stored before.
  CachePatch patch = {};
  uint32_t next_page = 0;

  static auto Fields(auto& m) {
    return std::tie(m.key, m.bytes, m.ballot, m.expires_at_ms, m.idle_ticks, m.frequency, m.patch, m.next_page);
  }
};

struct SwapCall {
  SwapStep step = SwapStep::kProgress;
  BucketId source;  // 0 in a split of stored buckets.
  uint64_t number = 0;
  uint64_t taken = 0;
  // Release 0.4 doesn't know the fields below.
  std::optional<uint16_t> shard = {};     // The shard to ask. Each shard tracks its own changes of a spread bucket.
  std::optional<PartitionId> split = {};  // Identifies a tablet split, by the lower one of its two target partitions.
  std::optional<PartitionId> partition = {};  // If set, only this partition's shard answers.
  std::optional<uint64_t> backlog_max = {};   // Writes slow down while more changes than this are left to copy (T61).
  LayoutEpoch epoch = {};                     // The layout epoch of `partition`, for a kStore.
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
  uint64_t seconds_ago = 0;  // The age of the last call.

  bool operator==(const CrossSlotUse&) const = default;
  static auto Fields(auto& m) { return std::tie(m.command, m.calls, m.seconds_ago); }
};

// The progress of a conversion's current attempt.
struct ConversionProgress {
  uint32_t segments = 0;  // How many of the source's 256 segments have been copied.
  uint64_t records = 0;   // The records copied so far, including changed ones.
  uint64_t behind = 0;    // The changed records that wait to be copied.
  std::string waits_for = {};

  bool operator==(const ConversionProgress&) const = default;
  static auto Fields(auto& m) { return std::tie(m.segments, m.records, m.behind, m.waits_for); }
};

struct SwapAnswer {
  std::vector<RecordKey> changed = {};  // The changed records, oldest first.
  // The number of changed records that didn't fit into `changed`. Three steps reuse the field. For kTrack with a shard,
  // it counts the member's further shards. For kCheckDisk, it is the size of `partition` in bytes. For kShards, it
  // counts all of the member's shards.
  uint64_t left = 0;
  ConversionProgress progress = {};
  std::vector<CrossSlotUse> crossed = {};
  std::vector<CopiedKey> items = {};  // The reply to a kItems. Fields() omits it, because release 0.4 doesn't know it.

  std::string Encode() const;
  static absl::StatusOr<SwapAnswer> Decode(std::string_view bytes);
  static auto Fields(auto& m) { return std::tie(m.changed, m.left, m.progress, m.crossed); }
};

}  // namespace henge
