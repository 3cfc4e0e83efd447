// Bytes as text: keys, values, contexts and cursors may hold any byte, lines and JSON may not.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace henge::cli {

bool IsUtf8(std::string_view bytes);
// Whether a terminal shows all of `text` as it is: UTF-8 of several lines, without other control characters.
bool IsPlainText(std::string_view text);

std::string Base64(std::string_view bytes);
absl::StatusOr<std::string> FromBase64(std::string_view text);

// One line that stands for these bytes alone, with \\, \t, \n and \r as in C. \xHH stands for any other byte that
// doesn't show: of a control character, an invisible one, a no-break or other odd space, or no UTF-8, and for a space
// at either end.
std::string Escape(std::string_view bytes);
// The bytes that such a line stands for. INVALID_ARGUMENT for a backslash before anything else.
absl::StatusOr<std::string> Unescape(std::string_view text);
// Escape, cut after `width_max` bytes.
std::string OneLine(std::string_view bytes, size_t width_max);

// 1.5 MiB
std::string HumanBytes(uint64_t bytes);
// 3 d 4 h, 5 min 2 s, 12 s, 250 ms
std::string HumanDuration(double seconds);
std::string Hex(uint64_t value);

}  // namespace henge::cli
