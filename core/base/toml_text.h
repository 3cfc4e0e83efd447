// Helpers for the readers of TOML, beside the parser. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace henge {

// The first line with a key of more than `parts_max` dotted parts; 0 if there is none. The parser has no limit for
// these, and would run out of stack.
uint64_t LineOfDeepTomlKey(std::string_view text, size_t parts_max);

// The same document on the same lines, with only ASCII outside of comments. Give the parser nothing else: its test for
// white space has undefined behaviour on many other characters, such as an é in a key.
struct AsciiToml {
  std::string text;
  uint64_t wrong_line = 0;  // if not 0, there is no such document, because kNoAsciiToml holds for this line
};
inline constexpr char kNoAsciiToml[] = "a character that is not ASCII must be UTF-8, and stand between straight quotes";
AsciiToml ToAsciiToml(std::string_view text);

// The shortest text that gives this number again, and still shows that it is a float.
std::string TomlFloatText(double number);

}  // namespace henge
