// One record as one line: export and scan write JSON, import and verify read it or tab-separated text.
//
//   {"key": TEXT | "key_b64": BASE64, "value": TEXT | "value_b64": BASE64, "expires_at_ms": MS}     one version
//   {"key": ..., "siblings": [{"value": TEXT | "value_b64": BASE64, "expires_at_ms": MS}, ...]}     several
//   Either may have "context": BASE64 too, which import uses with --merge. A version that expires also has
//   "time_left_ms": MS, by the cluster's clock when it was read. Import goes by "expires_at_ms".
//
// A hash of a typed bucket has pairs of a name and a value. With "fields_b64" all of them are in Base64.
//
//   {"key": ..., "type": "hash", "fields": [[TEXT, TEXT], ...], "expires_at_ms": MS}
//
// The other collections have other sections in the place of "fields" (collection_part.h). A large one takes several
// lines, with "part": 1, 2, ... and with "more": true in all but the last.
//
// An export of all buckets has a line before the records of each, with its settings as of henge/admin.h:
//
//   {"bucket": NAME, "conflict": ..., "read_quorum": N, "write_quorum": N, "mode": ..., "durability": ..., "ttl_ms":
//   MS}
//
// A typed bucket also has "kind" and "placement", and a Redis database has "redis_db" and perhaps "key_events".
// A spread bucket has the number "tablets", unless it has a partition for each slot. With "automatic_tablets" that is
// only the least number, and the cluster adds more as it needs them.
//
// MS is Unix time in milliseconds, 0 for never. Without it a value that is imported expires as the bucket sets.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/admin.h"
#include "henge/client.h"
#include "tools/cli/formats/collection_part.h"

namespace henge::cli {

std::string ExportLine(const ScanItem& item, bool with_context);
std::string ExportLine(const ScanItem& item, const CollectionPart& part);
std::string BucketLine(const BucketView& bucket, uint32_t key_events = 0);

using HashPairs = std::vector<std::pair<std::string, std::string>>;

// No line of an export has more.
inline constexpr size_t kImportedFieldsMax = 200'000;

struct ImportRecord {
  std::string key;
  std::vector<std::string> values;                    // none of a collection; several are concurrent versions
  std::vector<std::optional<int64_t>> expires_at_ms;  // of each value, or of the key; absent = as the bucket sets
  std::string context;
  // Set: the line is no record, but says to which bucket those after it belong.
  std::optional<BucketOptions> bucket = std::nullopt;
  std::optional<CollectionPart> collection = std::nullopt;
  uint32_t key_events = 0;  // of `bucket`, as in core/model/messages/key_events.h

  bool begins_key() const { return !collection.has_value() || collection->number == 1; }
  bool ends_key() const { return !collection.has_value() || !collection->more; }
};

// Of the values or members.
uint64_t ValueBytes(const ScanItem& item);
uint64_t ValueBytes(const ImportRecord& record);
// For people: {name: value, name: value}
std::string HashText(const HashPairs& fields);
// INVALID_ARGUMENT if the values or members are larger than a bucket of that kind takes them.
absl::Status CheckValueSizes(const ImportRecord& record, bool typed);

// INVALID_ARGUMENT for a time that no node can keep, or that is in 1970.
absl::Status CheckImportedExpiry(int64_t expires_at_ms);

// INVALID_ARGUMENT, saying what is wrong with the line. DATA_LOSS if it should begin a bucket: the records after it
// would go into another one.
absl::StatusOr<ImportRecord> ParseJsonLine(const std::string& line);
// KEY TAB VALUE, both as by Unescape.
absl::StatusOr<ImportRecord> ParseTsvLine(const std::string& line);
// The line that ParseTsvLine reads as `key` and `value`, whatever they are.
std::string TsvLine(std::string_view key, std::string_view value);
// Whether a line is the heading that spreadsheets write above their columns.
bool IsTsvHeading(const std::string& line);

}  // namespace henge::cli
