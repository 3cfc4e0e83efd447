// A cut is a consistent set of changes that another site sends for one partition. A cut of several parts is *staged*:
// the partition keeps the parts on its disks until the cut is complete and applied (S32; docs/internals/FORMAT.md,
// "Sites").
//
// The types are plain values. The list of staged cuts and their parts are ordinary records of the partition, so repairs
// and moves copy them too. Of two versions of such a record, the one with the greater ballot wins. Writing an empty
// value frees a part.
#pragma once

#include <string>
#include <vector>

#include "core/model/ring/stored_key.h"
#include "core/model/versions/object.h"
#include "sites/model/link_message.h"

namespace henge {

// The state of one multi-part transfer (cut) from another site, whose parts are stored until all have arrived. Each
// sender has two such entries, so that a new cut can reuse the parts of the sender's interrupted one (S37).
struct StagedCut {
  SiteId site;
  MemberId sender;
  uint64_t cut = 0;
  uint32_t parts = 0;    // The number of parts received.
  uint32_t applied = 0;  // The number of parts applied.
  // The number of part records that may hold data, from this cut or from an earlier cut that used this entry.
  uint32_t stored = 0;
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

// Returns true if `key` names the list of staged cuts, or one of their parts. The other records in kPromiseBucket,
// which hold promised terms and pending batches, have shorter keys.
inline bool IsStaged(const RecordKey& key) {
  return key.bucket == kPromiseBucket && key.key.size() > kPartitionTagBytes + 1;
}

inline bool IsStagedList(const RecordKey& key) { return IsStaged(key) && key == StagedListKey(key.partition); }

}  // namespace henge
