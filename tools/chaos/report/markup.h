// Escapes any text for use as the content of an HTML element. The code does no I/O.
#pragma once

#include <string>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/str_format.h"

namespace henge::chaos {

// Returns `text` escaped for HTML. A control character becomes \xHH.
inline std::string Markup(std::string_view text) {
  std::string markup;
  for (const unsigned char c : text) {
    if (absl::ascii_iscntrl(c)) {
      absl::StrAppendFormat(&markup, "\\x%02x", c);
    } else if (c == '<' || c == '>' || c == '&') {
      absl::StrAppendFormat(&markup, "&#%d;", c);
    } else {
      markup += static_cast<char>(c);
    }
  }
  return markup;
}

}  // namespace henge::chaos
