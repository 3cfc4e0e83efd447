#include "platform/tls/token.h"

#include <fcntl.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"
#include "platform/tls/openssl_ptr.h"
#include "platform/tls/private_file.h"
#include "platform/tls/secret_text.h"

namespace henge {
namespace {

constexpr size_t kTokenBytesMax = 4096;
constexpr mode_t kTokenFileMode = 0600;

}  // namespace

absl::StatusOr<std::string> MakeToken() {
  std::string secret(kTokenRandomBytes, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(secret.data()), kTokenRandomBytes) != 1) {
    return absl::InternalError(absl::StrCat("no random bytes for a token: ", OpensslError()));
  }
  return absl::StrCat(AbslText(kTokenPrefix), absl::BytesToHexString(secret));
}

std::string HashToken(std::string_view token) {
  unsigned char hash[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(token.data()), token.size(), hash);
  return absl::StrCat("sha256:", absl::BytesToHexString({reinterpret_cast<const char*>(hash), sizeof(hash)}));
}

absl::StatusOr<std::string> ReadTokenFile(const std::string& path) {
  HENGE_ASSIGN_OR_RETURN(const std::string text, ReadPrivateFile(path, kTokenBytesMax));
  std::string token(absl::StripAsciiWhitespace(text));
  const bool printable = std::all_of(token.begin(), token.end(),
                                     [](char c) { return absl::ascii_isgraph(static_cast<unsigned char>(c)); });
  if (!token.empty() && printable) return token;
  return absl::FailedPreconditionError(
      absl::StrCat("the file ", path, " holds no token: it should be one word, as `henge access token` writes it"));
}

absl::Status WriteTokenFile(const std::string& path, std::string_view token) {
  const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, kTokenFileMode);
  if (file < 0 && errno == EEXIST) {
    return absl::AlreadyExistsError(absl::StrCat(path, " exists: name another file with --file"));
  }
  const std::string line = absl::StrCat(AbslText(token), "\n");
  const bool written =
      file >= 0 && write(file, line.data(), line.size()) == static_cast<ssize_t>(line.size()) && fsync(file) == 0;
  const int error = errno;
  if (file >= 0) close(file);
  if (written) return absl::OkStatus();
  if (file >= 0) unlink(path.c_str());  // for the next try
  return absl::FailedPreconditionError(absl::StrCat("can't write ", path, ": ", std::strerror(error)));
}

}  // namespace henge
