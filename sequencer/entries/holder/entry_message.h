// The bodies of the vote requests and replies (core/model/messages/vote_message.h) that replicate batches of writes as
// log entries. All are plain values. docs/internals/FORMAT.md, "Entries", describes the encoding.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/time.h"
#include "core/model/versions/record_summary.h"
#include "storage/model/entry.h"

namespace henge {

// Describes the stored records that a batch overwrites. It holds for each replica whose partition has the Merkle root
// `root`, so such a replica applies the batch without reading those records (P44).
struct BatchBase {
  uint64_t root = 0;
  // One element for each record of the batch. It is empty where the sequencer doesn't know what the record replaces.
  std::vector<std::optional<Overwrite>> records = {};
};

// The body of a kEntry or a kSettle vote.
struct EntryMessage {
  Entry entry;
  bool stores = false;  // The batch stores a new value, so it needs free space on the disk.
  // An encoded RecordBatch with the changes of caches, which go to memory and never to disk. Only a kEntry request has
  // it, and it may be empty.
  std::string caches = {};
  // The records that the previous entry's batch overwrites. Only a kEntry request has it, since a replica applies that
  // batch when it stores this entry.
  std::optional<BatchBase> previous_base = {};

  std::string Encode() const;
  static absl::StatusOr<EntryMessage> Decode(std::string_view bytes);
};

// A replica answers a kEntry request with this if it has stored the entry but lacks the previous entry's batch. The
// sequencer then sends that batch in a kSettle request.
inline constexpr std::string_view kLacksPrevious = "\x01";

// The answer to a kReport.
struct EntryReport {
  EntryWindow window;
  Era closed;          // The replica refuses new batches from before this round of tombstone collection (T44).
  std::string recall;  // An encoded RecallReply.
  // The replica has applied every batch below this index that was committed within the last `unbroken_for`. So if it
  // doesn't know a retried job, that job was not committed in that time (T30).
  uint64_t unbroken_until = 0;
  Duration unbroken_for{0};

  std::string Encode() const;
  static absl::StatusOr<EntryReport> Decode(std::string_view bytes);
};

}  // namespace henge
