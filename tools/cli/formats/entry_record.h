// The record that an object in a list stands for: by the fields of Consul, of etcd, of an export, or of the flags.
// Pure.
#pragma once

#include "absl/status/statusor.h"
#include "tools/cli/formats/document_value.h"
#include "tools/cli/formats/reading.h"

namespace henge::cli {

// Errors as of ParseJsonLine. Notes what the record can't keep.
absl::StatusOr<ImportRecord> RecordOfEntry(const Reading& reading, DocumentValue entry);

}  // namespace henge::cli
