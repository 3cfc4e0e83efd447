// The token of a client, from a file or a function, which may change while the client lives.
//
// Thread-safe. While no token can be had, the last one still counts. Once a node refuses that one, the error says why
// there is no newer one.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "henge/tls.h"

namespace henge::sdk {

class TokenSource {
 public:
  // Returns null if there is neither a file nor a function. An error names the file and what to do. If `is_lazy`, a
  // function may fail, and the token is empty until it succeeds.
  static absl::StatusOr<std::shared_ptr<TokenSource>> Open(const std::string& path, const TokenFunction& function,
                                                           bool is_lazy);

  // The newest token. Reads the file: for the start of a stream or a single call.
  std::string Get();
  // Whether the file or the function fails now.
  bool IsStale();
  // `error`, and why the token is old if that may be the reason: the node refuses it, and the file can't be read.
  absl::Status Explain(absl::Status error);

 private:
  TokenSource(TokenFunction read, std::string kind, std::string token)
      : read_(std::move(read)), kind_(std::move(kind)), token_(std::move(token)) {}

  const TokenFunction read_;  // runs under mutex_
  const std::string kind_;
  std::mutex mutex_;
  std::string token_;  // protected by mutex_
};

}  // namespace henge::sdk
