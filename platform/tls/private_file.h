// Reads the files of certificates, keys and tokens.
#pragma once

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"

namespace henge {

// FAILED_PRECONDITION with the reason: the file can't be read, has more than `bytes_max` bytes, or can be changed by
// everybody.
absl::StatusOr<std::string> ReadFile(const std::string& path, size_t bytes_max);

// The same for a secret. A file that users beyond its owner and group can read or change is refused, too.
absl::StatusOr<std::string> ReadPrivateFile(const std::string& path, size_t bytes_max);

}  // namespace henge
