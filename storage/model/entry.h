// An entry is the form in which holders keep a batch until a majority has it (T41,
// docs/internals/design/0073-whole-batches.md).
//
// Pure values. The entries of a partition form a chain. A holder keeps the last two in its window, each as an ordinary
// record, the entry record. docs/internals/FORMAT.md, "Entries", describes the bytes.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/byte_codec.h"
#include "core/base/ids.h"
#include "core/model/ring/record_key.h"
#include "core/model/versions/object.h"

namespace henge {

inline constexpr size_t kEntryWindowSize = 2;

// Identifies a batch. The name stays the same when a later term repeats the batch.
struct BatchName {
  uint64_t id = 0;  // The ballot of the first entry that carried the batch; 0 means no batch.
  Era era;          // The era in which the batch's records were minted (P21).

  bool empty() const { return id == 0; }
  bool operator==(const BatchName&) const = default;
};

struct EntryHeader {
  uint64_t ballot = 0;  // 0 means that there is no entry.
  uint64_t index = 0;   // The entry's position in the partition's chain.
  bool opens = false;   // The entry is the first of its term, and repeats the newest entry of earlier terms (T42).
  BatchName batch;
  // The batch of the preceding entry, which a majority has. All earlier batches are applied on a majority.
  BatchName previous;

  // Returns which of the window's two entry records holds this entry.
  size_t slot() const { return index % kEntryWindowSize; }
  // Returns whether each batch up to this entry is applied on a majority, or never will be.
  bool IsAtRest() const { return !opens && batch.empty() && previous.empty(); }
  // Like IsAtRest, but only for the batches that were minted before `era`.
  bool IsSettledBefore(Era era) const;
  // Returns the header of the next entry, without a batch. It may be sent once a majority has stored this entry.
  EntryHeader Next(uint64_t next_ballot) const;

  bool operator==(const EntryHeader&) const = default;
  void Write(ByteWriter* out) const;
  static EntryHeader Read(ByteReader* in);
  // Returns the header in an entry record, or an empty header if the record holds no entry.
  static EntryHeader Of(const Object& record);
};

// The headers of one holder's two entry records.
struct EntryWindow {
  std::array<EntryHeader, kEntryWindowSize> headers = {};

  const EntryHeader& newest() const { return headers[headers[1].ballot > headers[0].ballot ? 1 : 0]; }
  // Returns the header that carries `batch`, or null if neither does.
  const EntryHeader* Find(const BatchName& batch) const;
  // Puts `header` into its position unless the header there has at least its ballot, as a merge of the records does.
  void Merge(const EntryHeader& header);
};

struct Entry {
  EntryHeader header;
  std::string body;  // An encoded RecordBatch with records and results. It is empty if the header names no batch.

  // Returns the canonical encoding of the entry's record.
  std::string ToRecord(PartitionId partition) const;
  // Parses an entry record. Returns DATA_LOSS if the record holds no entry.
  static absl::StatusOr<Entry> FromRecord(std::string_view bytes);
};

// Returns the key of one of a window's entry records. They are ordinary records of their partition, so repairs, moves
// and the rebuilding of a lost disk copy pending batches whole.
RecordKey EntryRecordKey(PartitionId partition, size_t slot);
// Returns whether this is the key of an entry record.
bool IsSlot(BucketId bucket, std::string_view key);

// Returns the entry that a new term must repeat, given the windows of a majority (T42).
EntryHeader EntryToAdopt(std::span<const EntryWindow> majority);

}  // namespace henge
