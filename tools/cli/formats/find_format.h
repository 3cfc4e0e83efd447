// Detects the format of a file from its first bytes. If the bytes fit several formats, the file's name decides.
//
// The output of `henge export` is recognized under any name. Detection consumes no input, and for an export it waits
// only for the first line.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "tools/cli/formats/reading.h"

namespace henge::cli {

// Returns the format of `input`. `path` may be empty. Returns FAILED_PRECONDITION, with a hint at --format, if no
// format or several formats fit.
absl::StatusOr<FileFormat> FindFormat(TextInput& input, const std::string& path, const ReadOptions& options);

absl::Status ReadRecords(const Reading& reading);

}  // namespace henge::cli
