// A library of Redis functions: a Lua text whose body registers them. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/time.h"

namespace henge {

// Errors name a library so.
inline constexpr const char* kLibraryChunkName = "@user_function";

// For the body of one library. Its loop does nothing else meanwhile.
inline constexpr Duration kLibraryTimeMax = std::chrono::milliseconds(250);

struct LibraryFunction {
  std::string name;
  std::optional<std::string> description = {};
  std::vector<std::string_view> flags = {};  // constants

  bool only_reads() const;
};

struct FunctionLibrary {
  std::string name;
  std::vector<LibraryFunction> functions = {};

  // In any case of letters. Null if there is none.
  const LibraryFunction* Find(std::string_view function) const;
};

struct LibraryText {
  std::string_view name;
  std::string_view code;  // without the first line, but with its end
};

// Reads the first line, "#!lua name=...". The message of an error is the reply's text.
absl::StatusOr<LibraryText> ReadLibraryText(std::string_view text);

// The argument of FCALL that a sequencer gets in place of the function's name. Without a text there is no such
// function.
std::string ResolvedFunction(std::string_view name, std::string_view library_text);
inline bool IsResolvedFunction(std::string_view word) { return word.find('\n') != std::string_view::npos; }

}  // namespace henge
