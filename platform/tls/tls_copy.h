// A copy in memory of the files of one side.
//
// gRPC reads files again by itself and believes them. While a key doesn't belong to its certificate, or a bundle is cut
// off, a port would refuse everybody. So gRPC gets this copy instead, which changes only when its owner has checked the
// new content.
//
// Owned by whoever changes it; one thread. Other threads may read the files at any time.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "platform/tls/tls_files.h"

namespace henge {

class TlsCopy {
 public:
  static absl::StatusOr<std::unique_ptr<TlsCopy>> Of(const TlsTexts& texts);
  ~TlsCopy();
  TlsCopy(const TlsCopy&) = delete;
  TlsCopy& operator=(const TlsCopy&) = delete;

  // The paths of the copy, which only this process can use.
  const TlsFiles& files() const { return copy_; }
  const TlsTexts& texts() const { return texts_; }

  // Replaces the content. The paths stay.
  absl::Status Take(const TlsTexts& texts);

 private:
  TlsCopy() = default;

  TlsFiles copy_;
  TlsTexts texts_;
  int own_ = -1;  // file descriptors: the certificate with its key, so that both change in one step
  int authorities_ = -1;
};

}  // namespace henge
