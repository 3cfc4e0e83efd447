// Messages on standard error that the log does not take: errors before the log is open, and texts for people.
//
// Where standard error is collected as a JSON log, these are JSON lines too.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "platform/runtime/log_line.h"

namespace henge {

// The format that standard error takes: kText on a terminal or if `log_format` is "text", else kJson.
LogFormat ErrorFormat(std::string_view log_format);

// Writes why this process does not start: "henged: REASON", or an event "StartRefused".
void PrintRefusal(LogFormat format, std::string_view node, const absl::Status& why);

}  // namespace henge
