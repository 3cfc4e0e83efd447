#include "coordinator/range/range_plan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "coordinator/scan/cursor_scope.h"
#include "core/base/byte_codec.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/release_level.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/slot.h"

namespace henge {
namespace {

constexpr uint8_t kRangeCursorFormat = 1;
// A cursor that has passed over deleted keys, and also has the last key that the client has got.
constexpr uint8_t kPassingCursorFormat = 2;

std::string QuotedBound(const std::string& key) {
  constexpr size_t kShownBytesMax = 100;
  return absl::StrCat("'", absl::CHexEscape(key.substr(0, kShownBytesMax)), key.size() > kShownBytesMax ? "...'" : "'");
}

absl::Status CheckBound(const char* name, const std::string& bound, const std::string& prefix) {
  if (bound.size() > kKeyBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat("the ", name, " of the range has ", bound.size(),
                                                   " bytes, and a key has at most ", kKeyBytesMax, ": shorten it"));
  }
  if (bound.empty() || bound.starts_with(prefix)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("the ", name, " of the range, ", QuotedBound(bound),
                                                 ", doesn't begin with its prefix ", QuotedBound(prefix),
                                                 ": give a whole key as the bound, or leave it out"));
}

absl::Status CheckBounds(const RangeQuery& query, bool together) {
  HENGE_RETURN_IF_ERROR(CheckBound("prefix", query.prefix, query.prefix));
  if (together && query.prefix.empty()) {
    return absl::InvalidArgumentError("the prefix of the range is empty: give one, or use a scan for all keys");
  }
  if (!together && HashTag(query.prefix).size() == query.prefix.size()) {
    return absl::InvalidArgumentError(
        absl::StrCat("the prefix of a range needs a whole hash tag, as '{user7}:' has, and ", QuotedBound(query.prefix),
                     " has none: put text between its first '{' and the next '}', or use a scan, which is unordered"));
  }
  HENGE_RETURN_IF_ERROR(CheckBound("start", query.start, query.prefix));
  HENGE_RETURN_IF_ERROR(CheckBound("end", query.end, query.prefix));
  if (query.end.empty() || query.start <= query.end) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("the start of the range, ", QuotedBound(query.start),
                                                 ", is greater than its end, ", QuotedBound(query.end),
                                                 ": the start is the lower bound, also in reverse"));
}

absl::Status CheckHasRanges(const Bucket& bucket, ReleaseLevel level) {
  if (bucket.cache.has_value() || (!bucket.typed && bucket.linearizable())) {
    const char* instead = bucket.typed ? "keep the keys in a sorted set and use ZRANGE" : "use a scan with the prefix";
    return absl::InvalidArgumentError(absl::StrCat("a range needs a versioned or a typed bucket, and '", bucket.name,
                                                   "' is ", bucket.typed ? "a cache: " : "linearizable: ", instead));
  }
  if (bucket.typed) return CheckFeature("a range in a typed bucket", kLevelOfTransactions, level);
  return CheckFeature("a range", kLevelOfRanges, level);
}

// Returns a bound that is greater than all keys with `prefix`, and than no other key that follows them.
std::string KeyBehindPrefix(std::string prefix) {
  while (!prefix.empty() && prefix.back() == '\xff') prefix.pop_back();
  if (prefix.empty()) {
    prefix.assign(kKeyBytesMax + 1, '\xff');
  } else {
    prefix.back() = static_cast<char>(static_cast<uint8_t>(prefix.back()) + 1);
  }
  return prefix;
}

uint64_t IdentityOf(ClusterId cluster, BucketId bucket, const RecordRange& keys) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.Fixed64(cluster.value());
  out.Varint(bucket.value());
  out.String(keys.start);
  out.String(keys.end);
  out.Byte(keys.reverse ? 1 : 0);
  return Hash64(bytes, static_cast<uint64_t>(CursorKind::kRange));
}

// Validates the cursor `sealed`, and makes `plan` go on from there.
absl::Status ResumeAtCursor(std::string_view sealed, RangePlan* plan) {
  if (CursorBody(CursorKind::kScan, sealed).has_value()) {
    return absl::InvalidArgumentError(
        "the cursor is that of a scan, and this is a range: go on with the scan, or start the range without a cursor");
  }
  ByteReader in(CursorBody(CursorKind::kRange, sealed).value_or(""));
  const uint8_t format = in.Byte();
  const uint64_t identity = in.Fixed64();
  const std::string_view last = in.String();
  const std::string_view shown = format == kPassingCursorFormat ? in.String() : last;
  if (!in.AtEnd() || (format != kRangeCursorFormat && format != kPassingCursorFormat) ||
      std::max(last.size(), shown.size()) > kKeyBytesMax) {
    return absl::InvalidArgumentError(
        "the cursor of the range is broken: give exactly what the last page returned, or none to start again");
  }
  if (identity != plan->identity || !plan->keys.Contains(last)) {
    return absl::InvalidArgumentError(
        "the cursor belongs to another range: give the bucket, the prefix, the bounds and the order of the page that "
        "returned it, or start again without a cursor");
  }
  plan->shown = shown;
  plan->keys.ResumeAfter(last);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<RangePlan> PlanRange(const RangeQuery& query, const Ring& ring) {
  const Bucket* const bucket = ring.state().FindBucket(query.bucket);
  if (bucket == nullptr) return NoSuchBucket(ring.state(), query.bucket);
  HENGE_RETURN_IF_ERROR(CheckHasRanges(*bucket, ring.state().level));
  HENGE_RETURN_IF_ERROR(CheckBounds(query, bucket->tablets.is_together()));
  RangePlan plan;
  plan.keys = {.bucket = bucket->id,
               .start = query.start.empty() ? query.prefix : query.start,
               .end = query.end.empty() ? KeyBehindPrefix(query.prefix) : query.end,
               .reverse = query.reverse,
               .limit = query.limit == 0 ? kRangeKeysDefault : std::min(query.limit, kRangeKeysMax)};
  plan.bytes_max = query.bytes_max == 0 ? kRangeBytesDefault : std::min(query.bytes_max, kRangeBytesMax);
  // A cursor names a client's key, so it stays good through a flush, a conversion and a split.
  plan.identity = IdentityOf(ring.state().origin(), bucket->lasting_id(), plan.keys);
  if (!query.cursor.empty()) HENGE_RETURN_IF_ERROR(ResumeAtCursor(query.cursor, &plan));
  return plan;
}

std::string RangeCursorAfter(const RangePlan& plan, const RangeResult& page, std::string_view last,
                             ReleaseLevel level) {
  const bool passes = page.entries.empty() && !page.done;
  const bool remembers = passes && level >= kLevelOfBucketScans;
  if (!passes) last = page.entries.empty() ? plan.shown : page.entries.back().key;
  if (last.empty()) return "";
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(remembers ? kPassingCursorFormat : kRangeCursorFormat);
  out.Fixed64(plan.identity);
  out.String(last);
  if (remembers) out.String(plan.shown);
  return WithCursorChecksum(CursorKind::kRange, std::move(bytes));
}

}  // namespace henge
