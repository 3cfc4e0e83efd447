// What is known of a Lua script without running it. Pure; any thread.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace henge {

inline constexpr size_t kScriptBytesMax = size_t{256} << 10;
// Errors name a script so.
inline constexpr const char* kScriptChunkName = "@user_script";

// 40 hex digits in lower case.
std::string ScriptSha1(std::string_view body);

// For SCRIPT LOAD: the text of the error reply if the script is too long, or its shebang or its syntax is wrong.
std::optional<std::string> CheckScript(std::string_view body);
// The text of the error reply for a message of the compiler.
std::string CompileError(std::string_view message);

struct ScriptText {
  std::string_view code;  // without the shebang, but with its line end
  bool has_shebang = false;
  bool no_writes = false;
};

// Checks the size, and reads a first line such as "#!lua flags=no-writes". The message of an error is the reply's text.
absl::StatusOr<ScriptText> ReadShebang(std::string_view body);

}  // namespace henge
