// Converts a command's key to and from the rows of Redis's RDB format, for DUMP and RESTORE. Runs within that command.
#pragma once

#include "absl/functional/function_ref.h"
#include "redis/command_call.h"
#include "redis/model/rdb/rdb_format.h"

namespace henge {

// Takes one row. Returns false after an abort, which ends the visit.
using RowVisitor = absl::FunctionRef<bool(RdbSection, const RdbRow&)>;

// Passes each row of the command's key to `visit`. The key must exist and have this type.
void VisitRowsOfKey(CommandCall& call, KeyType type, RowVisitor visit);
// Writes one row to the command's key, which must be absent before the first row. Returns false after an abort.
bool RestoreRow(CommandCall& call, RdbSection section, RdbRow row);

}  // namespace henge
