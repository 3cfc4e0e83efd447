// `henge import --dry-run`: reads a whole file, shows its first records as they would be stored, and checks each record
// against its bucket.
//
// The dry run asks the cluster only for the settings of the buckets. If no node answers, it assumes the settings of a
// new cluster.
#pragma once

#include <cstdint>
#include <functional>

#include "tools/cli/common/context.h"
#include "tools/cli/transfer/import_source.h"

namespace henge::cli {

struct PreviewOptions {
  uint64_t skip = 0;  // Records with a number up to this one are skipped.
  bool merges = false;
  // Returns the error with which the import would stop at a record that names this bucket, or OK.
  std::function<absl::Status(const BucketOptions&)> check_bucket;
};

// Runs the dry run. Returns ExitCode::kError if any record would fail.
ExitCode PreviewImport(Context& context, ImportSource& source, const PreviewOptions& options);

}  // namespace henge::cli
