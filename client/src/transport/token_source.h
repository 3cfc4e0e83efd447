// The token of a client, from a file that may change while the client lives.
//
// Thread-safe. While the file can't be read, the last token that was read still counts. Once a node refuses that one,
// the error names the file.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace henge::sdk {

class TokenSource {
 public:
  // An error names the file and what to do.
  static absl::StatusOr<std::shared_ptr<TokenSource>> Open(const std::string& path);

  // The newest token. Reads the file: for the start of a stream or a single call.
  std::string Get();
  // `error`, and why the token is old if that may be the reason: the node refuses it, and the file can't be read.
  absl::Status Explain(absl::Status error) const;

 private:
  TokenSource(std::string path, std::string token) : path_(std::move(path)), token_(std::move(token)) {}

  const std::string path_;
  std::mutex mutex_;
  std::string token_;  // protected by mutex_
};

}  // namespace henge::sdk
