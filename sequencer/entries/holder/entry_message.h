// The bodies of the votes on entries (core/model/messages/vote_message.h), as plain values. docs/internals/FORMAT.md,
// "Entries", has the bytes.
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

// What the records of a batch replace in each replica whose partition has the Merkle root `root` (P44).
struct BatchBase {
  uint64_t root = 0;
  std::vector<std::optional<Overwrite>> records = {};  // none: the sequencer doesn't know
};

// kEntry and kSettle.
struct EntryMessage {
  Entry entry;
  bool stores = false;                          // its batch has a new value, so that the disk needs room
  std::string caches = {};                      // kEntry: a RecordBatch for caches, which is not stored; may be empty
  std::optional<BatchBase> previous_base = {};  // kEntry: of the batch before, which the holder applies with it

  std::string Encode() const;
  static absl::StatusOr<EntryMessage> Decode(std::string_view bytes);
};

// The answer to a kEntry of a holder that has stored it, but needs a kSettle with the batch before.
inline constexpr std::string_view kLacksPrevious = "\x01";

// The answer to a kReport.
struct EntryReport {
  EntryWindow slots;
  Era closed;          // the holder takes no new batch of an earlier era (T44)
  std::string recall;  // a RecallReply
  // It has applied each batch before this index that was committed within the last `unbroken_for` (T30).
  uint64_t unbroken_until = 0;
  Duration unbroken_for{0};

  std::string Encode() const;
  static absl::StatusOr<EntryReport> Decode(std::string_view bytes);
};

}  // namespace henge
