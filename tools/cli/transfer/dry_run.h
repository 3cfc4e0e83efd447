// import --dry-run: reads a whole file, shows its first records as they would be stored, and asks no node.
#pragma once

#include <cstdint>

#include "tools/cli/common/context.h"
#include "tools/cli/transfer/import_source.h"

namespace henge::cli {

// Leaves out the records up to number `skip`. ExitCode::kError if a record would fail.
ExitCode PreviewImport(Context& context, ImportSource& source, uint64_t skip);

}  // namespace henge::cli
