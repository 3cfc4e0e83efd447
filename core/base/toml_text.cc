#include "core/base/toml_text.h"

#include <algorithm>
#include <charconv>
#include <iterator>

namespace henge {
namespace {

// Where the string ends that begins at `at`.
size_t EndOfTomlString(std::string_view text, size_t at) {
  const char quote = text[at];
  const std::string three(3, quote);
  const bool several_lines = text.substr(at).starts_with(three);
  for (at += several_lines ? three.size() : 1; at < text.size(); ++at) {
    if (quote == '"' && text[at] == '\\') {
      ++at;
    } else if (!several_lines && (text[at] == quote || text[at] == '\n')) {
      return at + 1;
    } else if (text.substr(at).starts_with(three)) {
      return text.find_first_not_of(quote, at);
    }
  }
  return text.size();
}

}  // namespace

uint64_t LineOfDeepTomlKey(std::string_view text, size_t parts_max) {
  size_t parts = 1;
  for (size_t at = 0; at < text.size();) {
    const char c = text[at];
    if (c == '\n' || c == '=' || c == ',') parts = 1;
    if (c == '.' && ++parts > parts_max) return 1 + static_cast<uint64_t>(std::ranges::count(text.substr(0, at), '\n'));
    at = c == '"' || c == '\'' ? EndOfTomlString(text, at) : c == '#' ? text.find('\n', at) : at + 1;
  }
  return 0;
}

std::string TomlFloatText(double number) {
  char digits[32];
  const std::string text(digits, std::to_chars(std::begin(digits), std::end(digits), number).ptr);
  return text.find_first_not_of("-0123456789") == std::string::npos ? text + ".0" : text;
}

}  // namespace henge
