// Converts an object in a list to a record. It reads the fields that Consul, etcd or an export writes, or the fields
// that the flags name. Pure.
#pragma once

#include "absl/status/statusor.h"
#include "tools/cli/formats/document_value.h"
#include "tools/cli/formats/reading.h"

namespace henge::cli {

// Returns the record for `entry`, and adds notes on what the record can't keep. Fails with the same codes as
// ParseJsonLine.
absl::StatusOr<ImportRecord> RecordOfEntry(const Reading& reading, DocumentValue entry);

}  // namespace henge::cli
