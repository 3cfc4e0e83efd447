// Reads a file that a person has named, such as a configuration.
#pragma once

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"

namespace henge {

// The content of a regular file or a pipe. INVALID_ARGUMENT with the reason for anything else: no file, a folder, a
// device, a file that this user may not read, or more than `bytes_max`.
absl::StatusOr<std::string> ReadTextFile(const std::string& path, size_t bytes_max);

}  // namespace henge
