// The libraries of functions in the form that FUNCTION DUMP and FUNCTION RESTORE exchange. Pure.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace henge {

// As an RDB file has it, too.
void AppendRdbLibrary(std::string_view text, std::string* out);

std::string FunctionPayloadOf(std::span<const std::string_view> texts);
// The texts have at most `bytes_max` together. The message of an error is the reply's text.
absl::StatusOr<std::vector<std::string>> ReadFunctionPayload(std::string_view payload, size_t bytes_max);

}  // namespace henge
