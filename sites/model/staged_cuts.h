// The cuts of several parts that a partition has on its disks (S32; docs/internals/FORMAT.md, "Sites").
//
// Pure values. Their list and their parts are records of the partition, of which the one with the greater ballot wins.
// So repairs and moves carry them as they carry entries. A part is freed by an empty value.
#pragma once

#include <string>
#include <vector>

#include "core/model/ring/stored_key.h"
#include "core/model/versions/object.h"
#include "sites/model/link_message.h"

namespace henge {

// Each sender has two places, so that a new cut can use what its unfinished one has left (S37).
struct StagedCut {
  SiteId site;
  MemberId sender;
  uint64_t cut = 0;
  uint32_t parts = 0;    // that have come
  uint32_t applied = 0;  // of these
  uint32_t stored = 0;   // no later part has a value, also of former cuts
  bool is_complete = false;
  int64_t changed_at_ms = 0;
  std::vector<BucketId> buckets = {};  // whose commands wait while it is applied
  bool is_second = false;              // of the two places

  bool is_due() const { return is_complete && applied < parts; }
  static auto Fields(auto& m) {
    return std::tie(m.site, m.sender, m.cut, m.parts, m.applied, m.stored, m.is_complete, m.changed_at_ms, m.buckets,
                    m.is_second);
  }
};

// `list` is the record under StagedListKey.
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

// Promises and slots have shorter names.
inline bool IsStaged(const RecordKey& key) {
  return key.bucket == kPromiseBucket && key.key.size() > kPartitionTagBytes + 1;
}

inline bool IsStagedList(const RecordKey& key) { return IsStaged(key) && key == StagedListKey(key.partition); }

}  // namespace henge
