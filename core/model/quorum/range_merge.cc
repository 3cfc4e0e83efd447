#include "core/model/quorum/range_merge.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "core/model/versions/object.h"

namespace henge {

absl::StatusOr<MergedRange> MergeRangePages(std::vector<ScanReply> pages, const RecordRange& range,
                                            ConflictPolicy conflict) {
  const auto astray = [] { return absl::InternalError("a replica has answered with keys outside of the range"); };
  MergedRange merged{.records = {}, .last = {}, .done = true};
  for (const ScanReply& page : pages) {
    if (page.done) continue;
    if (!range.Contains(page.cursor)) return astray();
    if (std::exchange(merged.done, false) || range.Before(page.cursor, merged.last)) merged.last = page.cursor;
  }
  std::vector<ScannedRecord*> all;
  for (ScanReply& page : pages) {
    for (ScannedRecord& item : page.items) {
      if (item.key.bucket != range.bucket || !range.Contains(item.key.key)) return astray();
      if (merged.done || !range.Before(merged.last, item.key.key)) all.push_back(&item);
    }
  }
  std::ranges::stable_sort(
      all, [&range](const ScannedRecord* a, const ScannedRecord* b) { return range.Before(a->key.key, b->key.key); });
  const std::string* taken = nullptr;  // The encoded object that was merged last.
  for (ScannedRecord* item : all) {
    const bool is_known = taken != nullptr && merged.records.back().key == item->key;
    if (is_known && *taken == item->object) continue;
    absl::StatusOr<Object> object = Object::Decode(item->object);
    if (!object.ok()) continue;
    taken = &item->object;
    if (is_known) {
      MergeRecord(conflict, &merged.records.back().object, *std::move(object));
    } else {
      merged.records.push_back({std::move(item->key), *std::move(object)});
    }
  }
  return merged;
}

}  // namespace henge
