// Finds a secret where the name of its file belongs. Errors and logs quote names, and must not quote these texts.
#pragma once

#include <cstddef>
#include <string_view>

namespace henge {

// By this a scanner finds tokens where they don't belong.
inline constexpr std::string_view kTokenPrefix = "henge_";
// Two hexadecimal digits for each follow the prefix.
inline constexpr size_t kTokenRandomBytes = 32;

// Whether there is a token in `text`.
bool HasToken(std::string_view text);
// Whether there is a key or a certificate in `text`, as PEM files have them.
bool HasPem(std::string_view text);

}  // namespace henge
