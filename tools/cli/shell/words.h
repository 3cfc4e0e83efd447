// Splits a command line into words, as a shell does, and finds what may come next. Pure.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/bench/command_line.h"

namespace henge::cli {

// Whether a backslash that escapes a character stays in its word, for a reader that has escapes of its own.
enum class Backslashes : bool { kDropped, kKept };

// Spaces separate words, # begins a comment. Within '...' all stands for itself; within "..." a backslash escapes a
// quote or another backslash, and elsewhere any character. There are no variables, patterns or pipes. INVALID_ARGUMENT
// for a quote without its end.
absl::StatusOr<std::vector<std::string>> SplitWords(std::string_view line,
                                                    Backslashes backslashes = Backslashes::kDropped);

// The words that the end of `line` may become, in order: commands, options, choices and buckets. `unfinished` gets what
// is there of the word. `buckets` is only called if one may follow.
std::vector<std::string> Completions(const CLI::App& app, std::string_view line,
                                     const std::function<std::vector<std::string>()>& buckets, std::string* unfinished);

}  // namespace henge::cli
