#include "tools/cli/transfer/rules/record_level.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"

namespace henge::cli {
namespace {

size_t LargestValueOf(const ImportRecord& record) {
  size_t largest = 0;
  for (const std::string& value : record.values) largest = std::max(largest, value.size());
  if (!record.collection.has_value()) return largest;
  for (const auto& rows : record.collection->sections) {
    for (const MemberRow& row : rows) {
      for (const std::string& cell : row) largest = std::max(largest, cell.size());
    }
  }
  return largest;
}

}  // namespace

absl::Status RecordLevelCheck::CheckBucketLine(const ImportRecord& record) const {
  const BucketOptions& bucket = record.bucket.value_or(BucketOptions());
  const bool is_sequenced = bucket.kind == "typed" || bucket.kind == "linearizable" || bucket.redis_db.has_value() ||
                            bucket.conflict == NameOf(ConflictPolicy::kNone);
  if (!is_sequenced) return absl::OkStatus();
  return CheckFeature(absl::StrCat("the bucket '", bucket.name, "'"), kLevelOfTerms, level_);
}

absl::Status RecordLevelCheck::Add(const ImportRecord& record, bool into_cache) {
  if (record.bucket.has_value()) return CheckBucketLine(record);
  if (record.begins_key()) key_bytes_ = 0;
  key_bytes_ += ValueBytes(record);
  const bool is_string = !record.collection.has_value() || record.collection->type == "string";
  const bool is_pieced = record.collection.has_value() && is_string;
  const uint64_t largest = is_pieced ? key_bytes_ : LargestValueOf(record);
  if (largest > kValueBytesMax) HENGE_RETURN_IF_ERROR(CheckFeature("a value of over 1 MiB", kLevelOfLargeKeys, level_));
  if (is_string) return absl::OkStatus();
  const auto expires = [](const MemberRow& field) { return field.size() > 2; };
  if (std::ranges::any_of(record.collection->sections[kHashFields], expires)) {
    HENGE_RETURN_IF_ERROR(CheckFeature("a field that expires", kLevelOfLargeKeys, level_));
  }
  if (!into_cache || key_bytes_ <= kValueBytesMax) return absl::OkStatus();
  return CheckFeature("a collection of over 1 MiB in a cache", kLevelOfCachePages, level_);
}

}  // namespace henge::cli
