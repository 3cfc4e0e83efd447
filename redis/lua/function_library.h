// A library of Redis functions: a Lua text whose body registers the functions. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/time.h"

namespace henge {

// The name under which Lua's error messages refer to a library.
inline constexpr const char* kLibraryChunkName = "@user_function";

// The time limit for running a library's body. The loop that runs it does nothing else meanwhile.
inline constexpr Duration kLibraryTimeMax = std::chrono::milliseconds(250);

struct LibraryFunction {
  std::string name;
  std::optional<std::string> description = {};
  std::vector<std::string_view> flags = {};  // The views point to string constants.

  bool only_reads() const;
};

struct FunctionLibrary {
  std::string name;
  std::vector<LibraryFunction> functions = {};

  // Returns the function with this name, ignoring case, or null.
  const LibraryFunction* Find(std::string_view function) const;
};

struct LibraryText {
  std::string_view name;
  // The text after the first line. It keeps that line's newline, so that line numbers stay right.
  std::string_view code;
};

// Splits a library at its first line, "#!lua name=...". An error's message is the text of the reply.
absl::StatusOr<LibraryText> ReadLibraryText(std::string_view text);

// Returns the word that replaces the function's name in the FCALL that a sequencer gets. It includes the library's
// text. An empty `library_text` means that no such function exists.
std::string ResolvedFunction(std::string_view name, std::string_view library_text);
inline bool IsResolvedFunction(std::string_view word) { return word.find('\n') != std::string_view::npos; }

}  // namespace henge
