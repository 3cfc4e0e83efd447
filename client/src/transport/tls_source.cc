#include "client/src/transport/tls_source.h"

#include <utility>

#include "core/base/status_macros.h"
#include "platform/tls/credentials.h"
#include "platform/tls/openssl_exit.h"

namespace henge::sdk {

absl::StatusOr<std::shared_ptr<TlsSource>> TlsSource::Open(const TlsOptions& options) {
  const TlsFiles files{.certificate = options.certificate, .key = options.key, .authorities = options.ca};
  TlsTexts texts{.certificate = options.certificate_pem, .key = options.key_pem, .authorities = options.ca_pem};
  const bool has_texts = texts != TlsTexts();
  if (has_texts && !files.empty()) {
    return absl::InvalidArgumentError("TlsOptions has both names of files and PEM texts: give only one kind");
  }
  const bool encrypts = has_texts || !files.empty();
  if (encrypts && options.ca.empty() && options.ca_pem.empty()) {
    return absl::InvalidArgumentError(
        "an encrypted connection needs the authorities that sign the nodes' certificates");
  }
  // New versions of gRPC do this themselves, but too late, since the checks below use OpenSSL first.
  if (encrypts) SkipOpensslCleanupAtExit();
  if (has_texts) {
    HENGE_RETURN_IF_ERROR(CheckTlsTexts(texts, {.certificate = "TlsOptions::certificate_pem",
                                                .key = "TlsOptions::key_pem",
                                                .authorities = "TlsOptions::ca_pem"}));
  } else {
    HENGE_ASSIGN_OR_RETURN(texts, ReadTlsFiles(files));
  }
  return std::make_shared<TlsSource>(files, std::move(texts));
}

TlsSource::TlsSource(TlsFiles files, TlsTexts texts)
    : files_(std::move(files)), texts_(std::move(texts)), credentials_(MakeFixedChannelCredentials(texts_)) {}

ChannelCredentialsPtr TlsSource::Get() {
  const std::lock_guard lock(mutex_);
  if (files_.empty()) return credentials_;
  absl::StatusOr<TlsTexts> texts = ReadTlsFiles(files_);
  if (texts.ok() && *texts != texts_) {
    texts_ = *std::move(texts);
    credentials_ = MakeFixedChannelCredentials(texts_);
  }
  return credentials_;
}

}  // namespace henge::sdk
