// Finds the cluster version that the records of an import need. The code does no I/O.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "core/base/release_level.h"
#include "tools/cli/formats/export_line.h"

namespace henge::cli {

// No record needs a later cluster version than this.
inline constexpr ReleaseLevel kLevelOfAllImports = kLevelOfCachePages;

// Checks the records of one source, in their order, against a cluster version.
class RecordLevelCheck {
 public:
  explicit RecordLevelCheck(ReleaseLevel level) : level_(level) {}

  // FAILED_PRECONDITION if `record` needs a later cluster version. `into_cache` says whether it goes into a cache.
  absl::Status Add(const ImportRecord& record, bool into_cache);

 private:
  absl::Status CheckBucketLine(const ImportRecord& record) const;

  const ReleaseLevel level_;
  uint64_t key_bytes_ = 0;  // of the current key's parts so far
};

}  // namespace henge::cli
