// Finds the format of a file by how it begins, and by its name where that leaves a choice.
//
// What export writes is found under any name. It consumes nothing, and waits only for the first line of an export.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "tools/cli/formats/reading.h"

namespace henge::cli {

// `path` may be empty. FAILED_PRECONDITION, naming --format, if no format fits or several do.
absl::StatusOr<FileFormat> FindFormat(TextInput& input, const std::string& path, const ReadOptions& options);

absl::Status ReadRecords(const Reading& reading);

}  // namespace henge::cli
