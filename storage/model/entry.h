// Entries: the form in which holders keep a batch until a majority has it (T41,
// docs/internals/design/0073-whole-batches.md).
//
// Pure values. The entries of a partition form a chain, of which a holder keeps the last two, each as an ordinary
// record in a slot. docs/internals/FORMAT.md, "Entries", has the bytes.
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

// Names a batch in all terms that carry it.
struct BatchName {
  uint64_t id = 0;  // the ballot of the first entry with it; 0: there is no batch
  Era era;          // in which its records were minted (P21)

  bool empty() const { return id == 0; }
  bool operator==(const BatchName&) const = default;
};

struct EntryHeader {
  uint64_t ballot = 0;  // 0: the slot is empty
  uint64_t index = 0;   // in the chain
  bool opens = false;   // it is the first of its term, and repeats the newest one of earlier terms (T42)
  BatchName batch;
  // The batch of the entry before, which a majority has. All earlier batches are applied on a majority.
  BatchName previous;

  size_t slot() const { return index % kEntryWindowSize; }
  // Whether each batch up to this entry is applied on a majority, or never will be.
  bool IsAtRest() const { return !opens && batch.empty() && previous.empty(); }
  // The same for the batches that were minted before `era`.
  bool IsSettledBefore(Era era) const;
  // The next entry, without a batch. It may be sent once a majority has taken this one.
  EntryHeader Next(uint64_t next_ballot) const;

  bool operator==(const EntryHeader&) const = default;
  void Write(ByteWriter* out) const;
  static EntryHeader Read(ByteReader* in);
  // Of the record in a slot. It is empty if that holds no entry.
  static EntryHeader Of(const Object& record);
};

// The headers in one holder's slots.
struct EntryWindow {
  std::array<EntryHeader, kEntryWindowSize> headers = {};

  const EntryHeader& newest() const { return headers[headers[1].ballot > headers[0].ballot ? 1 : 0]; }
  // Null if neither slot has the batch.
  const EntryHeader* Find(const BatchName& batch) const;
  // Keeps the greater ballot, as the merge of the records does.
  void Merge(const EntryHeader& header);
};

struct Entry {
  EntryHeader header;
  std::string body;  // a RecordBatch with records and results; empty if the header names no batch

  // The canonical bytes of its record.
  std::string ToRecord(PartitionId partition) const;
  // DATA_LOSS if the record holds no entry.
  static absl::StatusOr<Entry> FromRecord(std::string_view bytes);
};

// A slot is a record of its partition. So repairs, moves and the rebuilding of a lost disk copy pending batches whole.
RecordKey EntryRecordKey(PartitionId partition, size_t slot);
// Whether a record with this name is a slot.
bool IsSlot(BucketId bucket, std::string_view key);

// The entry that a new term repeats, given the slots of a majority (T42).
EntryHeader EntryToAdopt(std::span<const EntryWindow> majority);

}  // namespace henge
