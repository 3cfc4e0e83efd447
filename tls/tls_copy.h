// A copy in memory of the files of one side, which takes over only files that can be used.
//
// gRPC reads files again by itself and believes them. While a key doesn't belong to its certificate, or a bundle is cut
// off, a port would refuse everybody. So gRPC gets this copy instead, which keeps the last good state.
//
// Owned by whoever refreshes it; one thread. Other threads may read the files at any time.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "tls/tls_files.h"

namespace henge {

class TlsCopy {
 public:
  // An error is that of CheckTlsFiles(). With a `member`, each certificate must also have that among its alternative
  // names, or the other members would refuse it.
  static absl::StatusOr<std::unique_ptr<TlsCopy>> Open(TlsFiles source, std::string member = "");
  ~TlsCopy();
  TlsCopy(const TlsCopy&) = delete;
  TlsCopy& operator=(const TlsCopy&) = delete;

  // The paths of the copy, which only this process can use.
  const TlsFiles& files() const { return copy_; }

  // Takes over what has changed in the source. True if anything has. After an error the copy is as it was.
  absl::StatusOr<bool> Refresh();

 private:
  TlsCopy(TlsFiles source, std::string member) : source_(std::move(source)), member_(std::move(member)) {}

  const TlsFiles source_;
  const std::string member_;
  TlsFiles copy_;
  TlsTexts texts_;
  int own_ = -1;  // file descriptors: the certificate with its key, so that both change in one step
  int authorities_ = -1;
};

}  // namespace henge
