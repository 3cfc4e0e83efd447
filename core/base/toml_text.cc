#include "core/base/toml_text.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <iterator>

#include "absl/strings/str_cat.h"

namespace henge {
namespace {

// Returns the offset just past the quoted string that begins at `at`.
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

bool IsAscii(char c) { return static_cast<unsigned char>(c) < 0x80; }

uint64_t LineAt(std::string_view text, size_t at) {
  return 1 + static_cast<uint64_t>(std::ranges::count(text.substr(0, at), '\n'));
}

// Appends the \U escape of the first character of `text`. Returns that character's length in bytes, or 0 if it is not
// UTF-8. Surrogates need no check here, because the TOML parser later refuses their escapes.
size_t AppendEscape(std::string_view text, std::string* out) {
  constexpr uint32_t kLeast[] = {0, 0, 0x80, 0x800, 0x10000};
  const auto first = static_cast<unsigned char>(text[0]);
  const auto length = static_cast<size_t>(std::countl_one(first));
  if (length < 2 || length > 4 || length > text.size()) return 0;
  uint32_t code = first & (0x7fU >> length);
  for (const char c : text.substr(1, length - 1)) {
    if ((c & 0xc0) != 0x80) return 0;
    code = code << 6 | (c & 0x3f);
  }
  if (code < kLeast[length]) return 0;
  absl::StrAppend(out, "\\U", absl::Hex(code, absl::kZeroPad8));
  return length;
}

// Appends the quoted `string` as a TOML basic string in ASCII. Returns false at a character that can't be escaped.
bool AppendAsciiString(std::string_view string, std::string* out) {
  const bool literal = string[0] == '\'';
  const size_t quotes = string.starts_with("'''") ? 3 : 1;
  const bool closed = string.size() >= 2 * quotes && string.ends_with(string.substr(0, quotes));
  for (size_t at = 0; at < string.size();) {
    const char c = string[at];
    if (!IsAscii(c)) {
      const size_t length = AppendEscape(string.substr(at), out);
      if (length == 0) return false;
      at += length;
      continue;
    }
    if (literal && (c == '\\' || c == '"')) *out += '\\';
    *out += literal && (at < quotes || (closed && at >= string.size() - quotes)) ? '"' : c;
    if (++at < string.size() && !literal && c == '\\') {
      if (!IsAscii(string[at])) return false;
      *out += string[at++];
    }
  }
  return true;
}

}  // namespace

AsciiToml ToAsciiToml(std::string_view text) {
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  AsciiToml ascii;
  while (ascii.wrong_line == 0 && !text.empty()) {
    const bool quoted = text[0] == '"' || text[0] == '\'';
    const std::string_view part = text.substr(0, quoted           ? EndOfTomlString(text, 0)
                                                 : text[0] == '#' ? text.find('\n')
                                                                  : 1);
    if (part[0] == '#' || std::ranges::all_of(part, IsAscii)) {
      ascii.text += part;
    } else if (!quoted || !AppendAsciiString(part, &ascii.text)) {
      ascii.wrong_line = LineAt(ascii.text, ascii.text.size());
    }
    text.remove_prefix(part.size());
  }
  return ascii;
}

uint64_t LineOfDeepTomlKey(std::string_view text, size_t parts_max) {
  size_t parts = 1;
  for (size_t at = 0; at < text.size();) {
    const char c = text[at];
    if (c == '\n' || c == '=' || c == ',') parts = 1;
    if (c == '.' && ++parts > parts_max) return LineAt(text, at);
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
