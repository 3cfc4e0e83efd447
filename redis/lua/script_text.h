// Inspects the text of a Lua script without running it. These functions do no I/O, and may run on any thread.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace henge {

inline constexpr size_t kScriptBytesMax = size_t{256} << 10;
// The name under which Lua's error messages refer to a script.
inline constexpr const char* kScriptChunkName = "@user_script";

// Returns the SHA-1 of the script as 40 hex digits in lower case.
std::string ScriptSha1(std::string_view body);

// Checks a script for SCRIPT LOAD. Returns the text of an error reply if the script is too long, or has a bad shebang
// line or a syntax error.
std::optional<std::string> CheckScript(std::string_view body);
// Returns the text of the error reply for a compiler's message.
std::string CompileError(std::string_view message);

struct ScriptText {
  // The script after its shebang line, if any. It keeps that line's newline, so that line numbers stay right.
  std::string_view code;
  bool has_shebang = false;
  bool no_writes = false;
};

// Checks the script's size, and parses a first line such as "#!lua flags=no-writes". On failure, the status message is
// the error reply for the client.
absl::StatusOr<ScriptText> ReadShebang(std::string_view body);

}  // namespace henge
