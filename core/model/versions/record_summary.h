// What a store must know of a record to write another one over it without a read (P44,
// docs/internals/design/0009-lists-and-equal-replicas.md). Pure values.
#pragma once

#include <cstdint>
#include <optional>

#include "core/model/versions/key_kind.h"

namespace henge {

// The default stands for a key without a record.
struct RecordSummary {
  uint64_t hash = 0;  // its RecordHash
  KeyKind kind;
  uint32_t bytes = 0;  // of its canonical encoding

  bool operator==(const RecordSummary&) const = default;
};

// The record from which the sender of a new one has started. The new one includes it.
struct RecordBase {
  uint64_t root = 0;  // of the partition's Merkle tree at the sender, with its writes in flight
  RecordSummary record;

  bool operator==(const RecordBase&) const = default;
};

// What a replica needs of a new record besides its bytes, if it doesn't decode them.
struct RecordTraits {
  KeyKind kind;
  std::optional<int64_t> reap_at_ms;  // when reaping should look at it; 0 = at once

  bool operator==(const RecordTraits&) const = default;
};

// A write that needs neither a read nor a merge.
struct Overwrite {
  RecordSummary before;
  RecordTraits after;

  bool operator==(const Overwrite&) const = default;
};

}  // namespace henge
