// What readers of TOML need beside the parser. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace henge {

// The first line with a key of more than `parts_max` dotted parts; 0 if there is none. The parser has no limit for
// these, and would run out of stack.
uint64_t LineOfDeepTomlKey(std::string_view text, size_t parts_max);

// The shortest text that gives this number again, and still shows that it is a float.
std::string TomlFloatText(double number);

}  // namespace henge
