// Converts an object in a list to a record. It reads the fields that Consul, etcd or an export writes, or the fields
// that the flags name. The code does no I/O.
#pragma once

#include "absl/status/statusor.h"
#include "tools/cli/formats/document_value.h"
#include "tools/cli/formats/reading.h"

namespace henge::cli {

// Returns the record for `entry`. Adds a message to `reading.notes` for anything in the entry that the record can't
// keep. Fails with the same codes as ParseJsonLine.
absl::StatusOr<ImportRecord> RecordOfEntry(const Reading& reading, DocumentValue entry);

}  // namespace henge::cli
