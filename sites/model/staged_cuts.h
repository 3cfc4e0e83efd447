// A staged cut is a cut of several parts that a partition keeps on its disks until it is complete and applied (S32;
// docs/internals/FORMAT.md, "Sites").
//
// The types are pure values. The list of staged cuts and their parts are records of the partition, and the version with
// the greater ballot wins. Repairs and moves therefore carry them as they carry entries. Writing an empty value frees a
// part.
#pragma once

#include <string>
#include <vector>

#include "core/model/ring/stored_key.h"
#include "core/model/versions/object.h"
#include "sites/model/link_message.h"

namespace henge {

// One entry in the list of staged cuts. Each sender has two entries, so that a new cut can reuse the parts of its
// unfinished cut (S37).
struct StagedCut {
  SiteId site;
  MemberId sender;
  uint64_t cut = 0;
  uint32_t parts = 0;    // The number of parts received.
  uint32_t applied = 0;  // The number of parts applied.
  uint32_t stored = 0;   // No part from this index on has a value, not even from an earlier cut.
  bool is_complete = false;
  int64_t changed_at_ms = 0;
  std::vector<BucketId> buckets = {};  // The buckets whose commands wait while the cut is applied.
  bool is_second = false;              // True if this is the second of the sender's two entries.

  bool is_due() const { return is_complete && applied < parts; }
  static auto Fields(auto& m) {
    return std::tie(m.site, m.sender, m.cut, m.parts, m.applied, m.stored, m.is_complete, m.changed_at_ms, m.buckets,
                    m.is_second);
  }
};

// Decodes the staged cuts from `list`, which is the record under StagedListKey().
inline std::vector<StagedCut> StagedCutsIn(const Object& list) {
  if (list.siblings().empty()) return {};
  return DecodeFields<std::vector<StagedCut>>(list.siblings().front().value).value_or(std::vector<StagedCut>());
}

inline RecordKey StagedListKey(PartitionId partition) {
  return {partition, kPromiseBucket, std::string(PartitionTag(partition)).append("cuts")};
}

inline RecordKey StagedPartKey(PartitionId partition, const StagedCut& cut, uint32_t index) {
  RecordKey key = StagedListKey(partition);
  key.key += EncodeFields(cut.site, cut.sender, cut.is_second, index);
  return key;
}

// Returns true for the list and the parts of staged cuts. The other records of that bucket, promises and entry records,
// have shorter keys.
inline bool IsStaged(const RecordKey& key) {
  return key.bucket == kPromiseBucket && key.key.size() > kPartitionTagBytes + 1;
}

inline bool IsStagedList(const RecordKey& key) { return IsStaged(key) && key == StagedListKey(key.partition); }

}  // namespace henge
