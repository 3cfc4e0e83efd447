#include "client/src/transport/token_source.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "platform/tls/token.h"

namespace henge::sdk {
namespace {

// gRPC ends the process for other characters in a header.
absl::StatusOr<std::string> CheckedToken(const TokenFunction& function) {
  HENGE_ASSIGN_OR_RETURN(const std::string text, function());
  std::string token(absl::StripAsciiWhitespace(text));
  const auto is_visible = [](char c) { return absl::ascii_isgraph(static_cast<unsigned char>(c)); };
  if (!token.empty() && std::ranges::all_of(token, is_visible)) return token;
  return absl::InvalidArgumentError(
      "the token function has returned no token: it should be one word, as `henge access token` writes it");
}

}  // namespace

absl::StatusOr<std::shared_ptr<TokenSource>> TokenSource::Open(const std::string& path, const TokenFunction& function,
                                                               bool is_lazy) {
  if (path.empty() && function == nullptr) return nullptr;
  if (!path.empty() && function != nullptr) return absl::InvalidArgumentError("give token or token_file, not both");
  TokenFunction read = [path, function] { return path.empty() ? CheckedToken(function) : ReadTokenFile(path); };
  absl::StatusOr<std::string> token = read();
  if (!token.ok() && !(is_lazy && path.empty())) return token.status();
  return std::shared_ptr<TokenSource>(
      new TokenSource(std::move(read), path.empty() ? "function" : "file", token.value_or("")));
}

std::string TokenSource::Get() {
  std::lock_guard lock(mutex_);
  absl::StatusOr<std::string> now = read_();
  if (now.ok()) token_ = *std::move(now);
  return token_;
}

bool TokenSource::IsStale() {
  std::lock_guard lock(mutex_);
  return !read_().ok();
}

absl::Status TokenSource::Explain(absl::Status error) {
  if (!absl::IsUnauthenticated(error)) return error;
  std::lock_guard lock(mutex_);
  const absl::Status source = read_().status();
  if (source.ok()) return error;
  if (token_.empty()) {
    return absl::UnauthenticatedError(absl::StrCat("the token function of this client fails: ", source.message()));
  }
  return absl::UnauthenticatedError(absl::StrCat(error.message(),
                                                 ". This client shows the last token that it has read, since its ",
                                                 kind_, " can't be used: ", source.message()));
}

}  // namespace henge::sdk
