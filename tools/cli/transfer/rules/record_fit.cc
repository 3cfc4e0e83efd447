#include "tools/cli/transfer/rules/record_fit.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "core/model/ring/stored_key.h"

namespace henge::cli {
namespace {

// The memory that a node needs for each member of a collection beyond its bytes: its version and its index entries. A
// member of a sorted set or a list, which has a score or a position, takes kHeldRankBytes more.
constexpr uint64_t kHeldMemberBytes = 76;
constexpr uint64_t kHeldRankBytes = 22;

absl::Status CheckFitsCache(const ImportRecord& record, uint64_t key_bytes, const CacheSettings& cache) {
  uint64_t bytes_max = std::min<uint64_t>(cache.bytes_max, kTypedValueBytesMax);
  if (record.collection.has_value()) {
    for (const MemberRow& piece : record.collection->sections[kStringPieces]) {
      key_bytes = std::stoull(piece[0]) + piece[1].size();
    }
    if (record.collection->type != "string") bytes_max = cache.collection_bytes_max();
  }
  if (key_bytes <= bytes_max) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("it takes over ", bytes_max, " bytes, which is the limit in this cache: use a typed bucket"));
}

}  // namespace

bool HasExpired(const ImportRecord& record, int64_t now_ms) {
  return std::ranges::all_of(record.expires_at_ms,
                             [now_ms](const std::optional<int64_t>& at_ms) { return HasExpired(at_ms, now_ms); });
}

absl::Status CheckRecordShape(const ImportRecord& record, const std::string& bucket, bool typed) {
  if (typed && record.values.size() > 1) {
    return absl::InvalidArgumentError("it has siblings, and a typed bucket keeps one value: choose one");
  }
  if (typed || !record.collection.has_value()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("it is a ", record.collection->type, ", and '", bucket,
                                                 "' is no typed bucket: name one with --bucket"));
}

uint64_t HeldBytes(const ImportRecord& record) {
  uint64_t bytes = ValueBytes(record);
  if (record.collection.has_value()) {
    const CollectionPart& part = *record.collection;
    const uint64_t each = kHeldMemberBytes + (part.type == "hash" || part.type == "set" ? 0 : kHeldRankBytes);
    for (const auto& rows : part.sections) bytes += each * rows.size();
  }
  return bytes;
}

absl::Status CheckRecordFits(const ImportRecord& record, uint64_t key_bytes, const Bucket& bucket) {
  HENGE_RETURN_IF_ERROR(CheckRecordShape(record, bucket.name, bucket.typed));
  HENGE_RETURN_IF_ERROR(bucket.typed ? CheckKeyFits(bucket, record.key) : CheckKey(record.key));
  HENGE_RETURN_IF_ERROR(CheckValueSizes(record, bucket.typed));
  if (bucket.cache.has_value()) return CheckFitsCache(record, key_bytes, *bucket.cache);
  const bool keeps_siblings = !bucket.typed && bucket.conflict == ConflictPolicy::kSiblings;
  if (keeps_siblings && (record.values.size() > kSiblingsMax || key_bytes >= kObjectBytesMax)) {
    return absl::InvalidArgumentError(absl::StrCat("a key may have ", kSiblingsMax, " siblings with ", kObjectBytesMax,
                                                   " bytes in all: leave some out"));
  }
  return absl::OkStatus();
}

absl::Status MergeWithoutContext(uint64_t line) {
  return absl::InvalidArgumentError(
      absl::StrCat("line ", line, ": it has no context, which --merge needs: export with --with-context"));
}

}  // namespace henge::cli
