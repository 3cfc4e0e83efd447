#include "tools/cli/output/encoding.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_format.h"
#include "core/base/text.h"

namespace henge::cli {
namespace {

// The length of the well-formed sequence at the start of `bytes`, 0 if there is none (Unicode 15, table 3-7).
size_t SequenceLength(std::string_view bytes) {
  auto at = [&](size_t i) { return i < bytes.size() ? static_cast<uint8_t>(bytes[i]) : uint8_t{0}; };
  auto continues = [&](size_t i) { return (at(i) & 0xc0) == 0x80; };
  uint8_t first = at(0);
  if (first < 0x80) return 1;
  if (first < 0xc2 || first > 0xf4) return 0;
  if (first < 0xe0) return continues(1) ? 2 : 0;
  uint8_t second = at(1);
  if (!continues(1) || !continues(2)) return 0;
  if (first < 0xf0) {
    bool overlong = first == 0xe0 && second < 0xa0;
    bool surrogate = first == 0xed && second > 0x9f;
    return overlong || surrogate ? 0 : 3;
  }
  bool out_of_range = (first == 0xf0 && second < 0x90) || (first == 0xf4 && second > 0x8f);
  return !continues(3) || out_of_range ? 0 : 4;
}

struct NamedEscape {
  char letter;
  char byte;
};
constexpr NamedEscape kEscapes[] = {{'\\', '\\'}, {'t', '\t'}, {'n', '\n'}, {'r', '\r'}};

// The character of a well-formed sequence.
uint32_t CharacterOf(std::string_view sequence) {
  if (sequence.size() == 1) return static_cast<uint8_t>(sequence[0]);
  uint32_t character = static_cast<uint8_t>(sequence[0]) & (0x7fu >> sequence.size());
  for (char c : sequence.substr(1)) character = character << 6 | (static_cast<uint8_t>(c) & 0x3fu);
  return character;
}

// Control characters, and characters that take no room or turn the text around.
bool IsHidden(uint32_t character) {
  constexpr std::pair<uint32_t, uint32_t> kRanges[] = {{0x00, 0x1f},     {0x7f, 0x9f},     {0xad, 0xad},
                                                       {0x200b, 0x200f}, {0x2028, 0x202e}, {0x2060, 0x206f},
                                                       {0xfeff, 0xfeff}, {0xfff9, 0xfffb}};
  return std::any_of(std::begin(kRanges), std::end(kRanges),
                     [character](const auto& range) { return character >= range.first && character <= range.second; });
}

// Spaces that look like the usual one, but are others.
bool PassesForSpace(uint32_t character) {
  return character == 0xa0 || (character >= 0x2000 && character <= 0x200a) || character == 0x202f ||
         character == 0x205f;
}

// The bytes of the character at `at`, or one byte that belongs to none.
size_t StepAt(std::string_view bytes, size_t at) { return std::max<size_t>(1, SequenceLength(bytes.substr(at))); }

std::string EscapeStep(std::string_view bytes, size_t at, size_t step) {
  const std::string_view piece = bytes.substr(at, step);
  for (const NamedEscape& escape : kEscapes) {
    if (piece[0] == escape.byte) return {'\\', escape.letter};
  }
  const bool at_an_end = at == 0 || at + step == bytes.size();
  const bool shows = SequenceLength(piece) > 0 && !IsHidden(CharacterOf(piece)) &&
                     !PassesForSpace(CharacterOf(piece)) && !(piece[0] == ' ' && at_an_end);
  if (shows) return std::string(piece);
  std::string escaped;
  for (char c : piece) absl::StrAppendFormat(&escaped, "\\x%02x", static_cast<uint8_t>(c));
  return escaped;
}

}  // namespace

bool IsPlainText(std::string_view text) {
  for (size_t at = 0; at < text.size();) {
    const size_t length = SequenceLength(text.substr(at));
    if (length == 0) return false;
    const uint32_t character = CharacterOf(text.substr(at, length));
    const bool breaks_line = character == '\n' || (character == '\r' && text.substr(at + 1, 1) == "\n");
    if (IsHidden(character) && character != '\t' && !breaks_line) return false;
    at += length;
  }
  return true;
}

bool IsUtf8(std::string_view bytes) {
  while (!bytes.empty()) {
    size_t length = SequenceLength(bytes);
    if (length == 0) return false;
    bytes.remove_prefix(length);
  }
  return true;
}

std::string Base64(std::string_view bytes) { return absl::Base64Escape(AbslText(bytes)); }

absl::StatusOr<std::string> FromBase64(std::string_view text) {
  std::string bytes;
  if (absl::Base64Unescape(AbslText(text), &bytes)) return bytes;
  return absl::InvalidArgumentError("it is not base64");
}

std::string Escape(std::string_view bytes) {
  std::string line;
  for (size_t at = 0; at < bytes.size();) {
    const size_t step = StepAt(bytes, at);
    line += EscapeStep(bytes, at, step);
    at += step;
  }
  return line;
}

absl::StatusOr<std::string> Unescape(std::string_view text) {
  std::string bytes;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '\\') {
      bytes += text[at];
      continue;
    }
    const char kind = ++at < text.size() ? text[at] : '\0';
    const auto named = std::find_if(std::begin(kEscapes), std::end(kEscapes),
                                    [kind](const NamedEscape& escape) { return escape.letter == kind; });
    if (named != std::end(kEscapes)) {
      bytes += named->byte;
    } else if (const std::string_view digits = text.substr(std::min(at + 1, text.size()), 2);
               kind == 'x' && digits.size() == 2 && absl::ascii_isxdigit(static_cast<unsigned char>(digits[0])) &&
               absl::ascii_isxdigit(static_cast<unsigned char>(digits[1]))) {
      bytes += static_cast<char>(std::stoi(std::string(digits), nullptr, 16));
      at += 2;
    } else {
      return absl::InvalidArgumentError(
          "only t, n, r, x with two hexadecimal digits, or a backslash may follow a backslash");
    }
  }
  return bytes;
}

std::string OneLine(std::string_view bytes, size_t width_max) {
  std::string line;
  for (size_t at = 0; at < bytes.size();) {
    const size_t step = StepAt(bytes, at);
    const std::string piece = EscapeStep(bytes, at, step);
    if (line.size() + piece.size() > width_max) return line + "...";
    line += piece;
    at += step;
  }
  return line;
}

std::string HumanBytes(uint64_t bytes) {
  const char* units[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
  auto amount = static_cast<double>(bytes);
  size_t unit = 0;
  while (amount >= 1024 && unit + 1 < std::size(units)) {
    amount /= 1024;
    ++unit;
  }
  if (unit == 0) return absl::StrFormat("%d B", bytes);
  return absl::StrFormat("%.1f %s", amount, units[unit]);
}

std::string HumanDuration(double seconds) {
  if (seconds > 0 && seconds < 1) return absl::StrFormat("%.0f ms", seconds * 1e3);
  auto whole = static_cast<uint64_t>(seconds);
  if (whole < 60) return absl::StrFormat("%d s", whole);
  if (whole < 3600) return absl::StrFormat("%d min %d s", whole / 60, whole % 60);
  if (whole < 86400) return absl::StrFormat("%d h %d min", whole / 3600, whole % 3600 / 60);
  return absl::StrFormat("%d d %d h", whole / 86400, whole % 86400 / 3600);
}

std::string Hex(uint64_t value) { return absl::StrFormat("%016x", value); }

}  // namespace henge::cli
