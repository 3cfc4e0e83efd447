// Helpers that work around the TOML parser's limits. They have no side effects.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace henge {

// Returns the number of the first line whose key has more than `parts_max` dotted parts, or 0 if there is none. The
// parser doesn't limit the parts, and would overflow its stack.
uint64_t LineOfDeepTomlKey(std::string_view text, size_t parts_max);

// A TOML document rewritten to contain only ASCII outside of comments, with its line numbers unchanged. Give the parser
// only such text: its test for white space has undefined behaviour on many other characters, such as an é in a key.
struct AsciiToml {
  std::string text;
  uint64_t wrong_line = 0;  // If not 0, the rewrite failed at this line, for the reason in kNoAsciiToml.
};
inline constexpr char kNoAsciiToml[] = "a character that is not ASCII must be UTF-8, and stand between straight quotes";
AsciiToml ToAsciiToml(std::string_view text);

// Returns the shortest text that parses back to `number` and that TOML reads as a float.
std::string TomlFloatText(double number);

}  // namespace henge
