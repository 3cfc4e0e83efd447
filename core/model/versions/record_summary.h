// Plain values that describe a stored record well enough to overwrite it without reading it first (P44,
// docs/internals/design/0009-lists-and-equal-replicas.md).
#pragma once

#include <cstdint>
#include <optional>

#include "core/model/versions/key_kind.h"

namespace henge {

// A default-constructed summary stands for a key without a record.
struct RecordSummary {
  uint64_t hash = 0;  // The record's RecordHash.
  KeyKind kind;
  uint32_t bytes = 0;  // The size of the record's canonical encoding.

  bool operator==(const RecordSummary&) const = default;
};

// Describes the old record from which a sender has derived a new record. A receiver that has the same old record can
// overwrite it, because a merge of the two would yield the new record.
struct RecordBase {
  uint64_t root = 0;  // The partition's Merkle root at the sender, including its writes in flight.
  RecordSummary record;

  bool operator==(const RecordBase&) const = default;
};

// What a replica must know about a new record that it stores without decoding.
struct RecordTraits {
  KeyKind kind;
  // The Unix time at which tombstone collection should check the record. 0 means at once.
  std::optional<int64_t> reap_at_ms;

  bool operator==(const RecordTraits&) const = default;
};

// A write that needs neither a read nor a merge.
struct Overwrite {
  RecordSummary before;
  RecordTraits after;

  bool operator==(const Overwrite&) const = default;
};

}  // namespace henge
