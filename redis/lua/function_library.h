// A library of Redis functions: a Lua text whose body registers the functions. The code here does no I/O, and may run
// on any thread.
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

// Splits a library's text into its first line, "#!lua name=...", and its code. On failure, the status message is the
// error reply for the client.
absl::StatusOr<LibraryText> ReadLibraryText(std::string_view text);

// Returns the argument that replaces the function's name when the client's node forwards FCALL to a sequencer. The
// argument holds both the name and the library's text. An empty `library_text` means that no such function exists.
std::string ResolvedFunction(std::string_view name, std::string_view library_text);
inline bool IsResolvedFunction(std::string_view word) { return word.find('\n') != std::string_view::npos; }

}  // namespace henge
