// Pure functions that encode and decode function libraries in the format of FUNCTION DUMP and FUNCTION RESTORE.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace henge {

// Appends one library in the form that both the reply of FUNCTION DUMP and an RDB file use.
void AppendRdbLibrary(std::string_view text, std::string* out);

std::string FunctionPayloadOf(std::span<const std::string_view> texts);
// Returns the libraries' texts, or an error if they exceed `bytes_max` together. On failure, the status message is the
// error reply for the client.
absl::StatusOr<std::vector<std::string>> ReadFunctionPayload(std::string_view payload, size_t bytes_max);

}  // namespace henge
