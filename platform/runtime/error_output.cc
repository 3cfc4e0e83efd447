#include "platform/runtime/error_output.h"

#include <unistd.h>

#include <cstdio>
#include <string>

#include "platform/runtime/system_clock.h"

namespace henge {

LogFormat ErrorFormat(std::string_view log_format) {
  const bool text = log_format == "text" || (log_format != "json" && isatty(STDERR_FILENO) == 1);
  return text ? LogFormat::kText : LogFormat::kJson;
}

void PrintRefusal(LogFormat format, std::string_view node, const absl::Status& why) {
  const std::string text(why.message());
  std::string line = "henged: " + text;
  if (format == LogFormat::kJson) {
    line = FormatLogLine(format, SystemClock().WallNow(), Severity::kError, node, "StartRefused", {{"why", text}});
  }
  std::fprintf(stderr, "%s\n", line.c_str());
}

}  // namespace henge
