// The certificates of a client: PEM texts, or files that may change while the client lives.
//
// Thread-safe. While the files can't be used, such as between the writes of a certificate and of its key, the last
// good ones still count.
#pragma once

#include <grpcpp/security/credentials.h>

#include <memory>
#include <mutex>

#include "absl/status/statusor.h"
#include "henge/tls.h"
#include "platform/tls/tls_files.h"

namespace henge::sdk {

using ChannelCredentialsPtr = std::shared_ptr<grpc::ChannelCredentials>;

class TlsSource {
 public:
  // An error names the file or the option that can't be used.
  static absl::StatusOr<std::shared_ptr<TlsSource>> Open(const TlsOptions& options);

  TlsSource(TlsFiles files, TlsTexts texts);

  // Reads the files, for a new channel. The result stays the same object for as long as they don't change.
  ChannelCredentialsPtr Get();

 private:
  const TlsFiles files_;  // empty if the texts came from the program
  std::mutex mutex_;
  // Guarded by mutex_.
  TlsTexts texts_;
  ChannelCredentialsPtr credentials_;
};

}  // namespace henge::sdk
