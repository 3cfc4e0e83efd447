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

// What the records of a batch replace in each replica whose partition has the Merkle root `root`. Such a replica writes
// them without a read (P44).
struct BatchBase {
  uint64_t root = 0;
  // One element for each record of the batch. It is empty where the sequencer doesn't know what the record replaces.
  std::vector<std::optional<Overwrite>> records = {};
};

// The body of a kEntry or a kSettle vote.
struct EntryMessage {
  Entry entry;
  bool stores = false;  // The batch stores a new value, so it needs free space on the disk.
  // An encoded RecordBatch with changes of caches, which is not stored. Only a kEntry has one, and it may be empty.
  std::string caches = {};
  // What the previous batch replaces. Only a kEntry has it, since the holder applies that batch with this entry.
  std::optional<BatchBase> previous_base = {};

  std::string Encode() const;
  static absl::StatusOr<EntryMessage> Decode(std::string_view bytes);
};

// A holder answers a kEntry with this if it has stored the entry, but needs a kSettle with the batch before.
inline constexpr std::string_view kLacksPrevious = "\x01";

// The answer to a kReport.
struct EntryReport {
  EntryWindow window;
  Era closed;          // The holder takes no new batch of an earlier era (T44).
  std::string recall;  // An encoded RecallReply.
  // The holder has applied each batch below this index that was committed within the last `unbroken_for`. So it can
  // tell that a retried job never ran in that time (T30).
  uint64_t unbroken_until = 0;
  Duration unbroken_for{0};

  std::string Encode() const;
  static absl::StatusOr<EntryReport> Decode(std::string_view bytes);
};

}  // namespace henge
