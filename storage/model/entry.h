// An entry is the form in which a partition's replicas (its holders) keep a batch of writes until a majority has stored
// the batch (T41, docs/internals/design/0073-whole-batches.md).
//
// These are plain values. The entries of a partition form a numbered chain. A holder keeps the last two entries (its
// window), each in an ordinary record, the entry record. docs/internals/FORMAT.md, "Entries", describes the bytes.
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

// Identifies a batch of writes. The name stays the same when a later sequencer, in a new term, sends the batch again.
struct BatchName {
  uint64_t id = 0;  // The ballot of the first entry that carried the batch; 0 means no batch.
  Era era;  // The partition's round of tombstone collection at the time when the batch's records were made (P21).

  bool empty() const { return id == 0; }
  bool operator==(const BatchName&) const = default;
};

struct EntryHeader {
  uint64_t ballot = 0;  // 0 means that there is no entry.
  uint64_t index = 0;   // The entry's position in the partition's chain.
  // True if this is the first entry of a sequencer's term. Such an entry repeats the newest entry of earlier terms
  // (T42).
  bool opens = false;
  BatchName batch;
  // The batch of the preceding entry, which a majority has stored. All batches before `previous` are also applied on a
  // majority.
  BatchName previous;

  // Returns which of a replica's two entry records, 0 or 1, stores this entry.
  size_t position() const { return index % kEntryWindowSize; }
  // Returns whether each batch up to this entry is applied on a majority, or never will be.
  bool IsAtRest() const { return !opens && batch.empty() && previous.empty(); }
  // Like IsAtRest, but considers only the batches that were made before round `era` of tombstone collection.
  bool IsSettledBefore(Era era) const;
  // Returns the header of the next entry, without a batch. It may be sent once a majority has stored this entry.
  EntryHeader Next(uint64_t next_ballot) const;

  bool operator==(const EntryHeader&) const = default;
  void Write(ByteWriter* out) const;
  static EntryHeader Read(ByteReader* in);
  // Returns the header in an entry record, or an empty header if the record holds no entry.
  static EntryHeader Of(const Object& record);
};

// The headers of the last two entries that one replica has stored for a partition.
struct EntryWindow {
  std::array<EntryHeader, kEntryWindowSize> headers = {};

  const EntryHeader& newest() const { return headers[headers[1].ballot > headers[0].ballot ? 1 : 0]; }
  // Returns the header that carries `batch`, or null if neither does.
  const EntryHeader* Find(const BatchName& batch) const;
  // Stores `header` at header.position(), unless the header already there has an equal or higher ballot. Merging the
  // two entry records would give the same result.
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

// Returns the key of one of the two records in which a replica stores the partition's last entries. They are ordinary
// records of the partition. So a repair, a move or the rebuilding of a lost disk also copies each batch that is not yet
// applied, and copies it whole.
RecordKey EntryRecordKey(PartitionId partition, size_t position);
// Returns whether this is the key of an entry record.
bool IsSlot(BucketId bucket, std::string_view key);

// Returns the entry that a new sequencer must send again at the start of its term. `majority` holds the last two
// entries of each replica in a majority (T42).
EntryHeader EntryToAdopt(std::span<const EntryWindow> majority);

}  // namespace henge
