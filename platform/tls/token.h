// Tokens: secrets by which a node knows clients that have no certificate. The node keeps only a token's hash.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace henge {

// A new token, of 256 random bits.
absl::StatusOr<std::string> MakeToken();

// "sha256:" and 64 hexadecimal digits. A plain hash will do, because nobody can guess a token of that length.
std::string HashToken(std::string_view token);

// The token in a file, without the white space around it. Only the file's owner and group may read it.
absl::StatusOr<std::string> ReadTokenFile(const std::string& path);

// Writes a token into a new file for its owner only. ALREADY_EXISTS: the file is there, and stays as it is.
absl::Status WriteTokenFile(const std::string& path, std::string_view token);

}  // namespace henge
