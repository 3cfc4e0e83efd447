// Converts a command's key to and from Redis's RDB format, for DUMP and RESTORE. The value passes as a sequence of
// RdbRow items, such as one for each field of a hash. The functions run within that command.
#pragma once

#include "absl/functional/function_ref.h"
#include "redis/command_call.h"
#include "redis/model/rdb/rdb_format.h"

namespace henge {

// Receives one RdbRow of a value. Returns false after an abort, and then gets no further rows.
using RowVisitor = absl::FunctionRef<bool(RdbSection, const RdbRow&)>;

// Passes each row of the command's key to `visit`. The key must exist and have this type.
void VisitRowsOfKey(CommandCall& call, KeyType type, RowVisitor visit);
// Writes one row to the command's key, which must be absent before the first row. Returns false after an abort.
bool RestoreRow(CommandCall& call, RdbSection section, RdbRow row);

}  // namespace henge
