// Encrypted connections to a cluster, and the tokens of clients.
#pragma once

#include <functional>
#include <string>

#include "absl/status/statusor.h"

namespace henge {
inline namespace v0 {

// PEM files. They are read again when they change, so that new certificates need no new client.
struct TlsOptions {
  std::string ca;           // the authorities that sign the nodes' certificates; empty = no encryption
  std::string certificate;  // this client's own, which the nodes may ask for
  std::string key;          // of `certificate`
  // The same as PEM texts, in place of all the files.
  std::string ca_pem = {};
  std::string certificate_pem = {};
  std::string key_pem = {};
};

// Returns the present token. It is called for each stream and each single call, by one thread at a time, often by an IO
// thread. So it must not block: keep the token in memory. After an error the client goes on with the last token.
using TokenFunction = std::function<absl::StatusOr<std::string>()>;

}  // namespace v0
}  // namespace henge
