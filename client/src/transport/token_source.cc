#include "client/src/transport/token_source.h"

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "platform/tls/token.h"

namespace henge::sdk {

absl::StatusOr<std::shared_ptr<TokenSource>> TokenSource::Open(const std::string& path) {
  HENGE_ASSIGN_OR_RETURN(std::string token, ReadTokenFile(path));
  return std::shared_ptr<TokenSource>(new TokenSource(path, std::move(token)));
}

std::string TokenSource::Get() {
  absl::StatusOr<std::string> now = ReadTokenFile(path_);
  std::lock_guard lock(mutex_);
  if (now.ok()) token_ = *std::move(now);
  return token_;
}

absl::Status TokenSource::Explain(absl::Status error) const {
  if (!absl::IsUnauthenticated(error)) return error;
  const absl::Status file = ReadTokenFile(path_).status();
  if (file.ok()) return error;
  constexpr char kOldToken[] = ". This client shows the last token that it has read, since its file can't be used: ";
  return absl::UnauthenticatedError(absl::StrCat(error.message(), kOldToken, file.message()));
}

}  // namespace henge::sdk
