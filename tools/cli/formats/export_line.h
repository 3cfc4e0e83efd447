// One record as one line: export and scan write JSON, import and verify read it or tab-separated text.
//
//   {"key": TEXT | "key_b64": BASE64, "value": TEXT | "value_b64": BASE64, "expires_at_ms": MS}     one version
//   {"key": ..., "siblings": [{"value": TEXT | "value_b64": BASE64, "expires_at_ms": MS}, ...]}     several
//   Either may have "context": BASE64 too, which import uses with --merge. A version that expires also has
//   "time_left_ms": MS, by the cluster's clock when it was read. Import goes by "expires_at_ms".
//
// An export of all buckets has a line before the records of each, with its settings as of henge/admin.h:
//
//   {"bucket": NAME, "conflict": ..., "read_quorum": N, "write_quorum": N, "mode": ..., "durability": ..., "ttl_ms":
//   MS}
//
// MS is Unix time in milliseconds, 0 for never. Without it a value that is imported expires as the bucket sets.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/admin.h"
#include "henge/client.h"

namespace henge::cli {

std::string ExportLine(const ScanItem& item, bool with_context);
std::string BucketLine(const BucketView& bucket);

struct ImportRecord {
  std::string key;
  std::vector<std::string> values;                    // at least one; several are concurrent versions
  std::vector<std::optional<int64_t>> expires_at_ms;  // of each value; absent = as the bucket sets
  std::string context;
  // Set: the line is no record, but says to which bucket those after it belong.
  std::optional<BucketOptions> bucket = std::nullopt;
};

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
