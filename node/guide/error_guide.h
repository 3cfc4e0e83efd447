// The meaning of each error code for a client, and the remedy.
#pragma once

#include <span>
#include <string>

#include "absl/status/status.h"

namespace henge {

struct ErrorRow {
  absl::StatusCode code;
  const char* meaning;
  const char* advice;
};

// Each code has a row, in the order of their numbers.
std::span<const ErrorRow> ErrorRows();

std::string ErrorPage();  // docs/reference/errors.md

}  // namespace henge
