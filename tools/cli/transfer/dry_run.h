// import --dry-run: reads a whole file, shows its first records as they would be stored, and checks each one against
// its bucket.
//
// It asks the cluster only for the settings of its buckets. If no node answers, it assumes those of a new cluster.
#pragma once

#include <cstdint>
#include <functional>

#include "tools/cli/common/context.h"
#include "tools/cli/transfer/import_source.h"

namespace henge::cli {

struct PreviewOptions {
  uint64_t skip = 0;  // the records up to this number are left out
  bool merges = false;
  // Why the import would stop at a record that names this bucket.
  std::function<absl::Status(const BucketOptions&)> check_bucket;
};

// ExitCode::kError if a record would fail.
ExitCode PreviewImport(Context& context, ImportSource& source, const PreviewOptions& options);

}  // namespace henge::cli
