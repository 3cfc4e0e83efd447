// Turns the key of a command into the rows of Redis's format, and back. It runs within that command.
#pragma once

#include "absl/functional/function_ref.h"
#include "redis/command_call.h"
#include "redis/model/rdb/rdb_format.h"

namespace henge {

// Returns false after an abort.
using RowVisitor = absl::FunctionRef<bool(RdbSection, const RdbRow&)>;

// The key exists, and has this type.
void VisitRowsOfKey(CommandCall& call, KeyType type, RowVisitor visit);
// The key was absent before its first row. False after an abort.
bool RestoreRow(CommandCall& call, RdbSection section, RdbRow row);

}  // namespace henge
