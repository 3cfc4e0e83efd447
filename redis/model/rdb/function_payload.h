// Encodes and decodes function libraries in the format of FUNCTION DUMP and FUNCTION RESTORE. Pure.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace henge {

// Appends one library in the form that both a payload and an RDB file use.
void AppendRdbLibrary(std::string_view text, std::string* out);

std::string FunctionPayloadOf(std::span<const std::string_view> texts);
// Returns the libraries' texts, or an error if they exceed `bytes_max` together. An error's message is the text of the
// reply.
absl::StatusOr<std::vector<std::string>> ReadFunctionPayload(std::string_view payload, size_t bytes_max);

}  // namespace henge
