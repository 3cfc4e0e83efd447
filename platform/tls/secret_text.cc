#include "platform/tls/secret_text.h"

#include <algorithm>

#include "absl/strings/ascii.h"

namespace henge {

bool HasToken(std::string_view text) {
  constexpr size_t kDigits = 2 * kTokenRandomBytes;
  for (size_t at = text.find(kTokenPrefix); at != std::string_view::npos; at = text.find(kTokenPrefix, at + 1)) {
    const std::string_view digits = text.substr(at + kTokenPrefix.size(), kDigits);
    const bool hexadecimal = std::all_of(digits.begin(), digits.end(),
                                         [](char c) { return absl::ascii_isxdigit(static_cast<unsigned char>(c)); });
    if (digits.size() == kDigits && hexadecimal) return true;
  }
  return false;
}

bool HasPem(std::string_view text) { return text.find("-----BEGIN") != std::string_view::npos; }

}  // namespace henge
