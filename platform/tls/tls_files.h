// The files that one side of an encrypted connection reads: its own certificate and key, and whom it trusts.
//
// All are PEM files. A bundle of several authorities lets operators replace one without a refused connection.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace henge {

struct TlsFiles {
  std::string certificate;  // with its chain; empty: this side shows none
  std::string key;          // of `certificate`
  std::string authorities;  // that may sign the other side's certificate; empty: the other side needs none

  bool empty() const { return certificate.empty() && key.empty() && authorities.empty(); }
};

// The content of the files.
struct TlsTexts {
  std::string certificate;
  std::string key;
  std::string authorities;

  bool operator==(const TlsTexts&) const = default;
};

// The content of files that can be used now. The certificate must be valid, and the key must belong to it. Only the
// key's owner and group may read the key. An error names the file and what to do.
absl::StatusOr<TlsTexts> ReadTlsFiles(const TlsFiles& files);
absl::Status CheckTlsFiles(const TlsFiles& files);
// The same for a client's texts that come from no files. `names` stand for them in errors.
absl::Status CheckTlsTexts(const TlsTexts& texts, const TlsFiles& names);
// Whether a node can serve a port with `texts`, which ReadTlsFiles() has read from `files`. The certificate must be one
// for servers. Neither its intermediate nor all of the authorities may have expired.
absl::Status CheckServerTexts(const TlsTexts& texts, const TlsFiles& files);
// The same for the peer port. Members also call each other, and have the same authorities.
absl::Status CheckMemberTexts(const TlsTexts& texts, const TlsFiles& files);
// The same for the link port. The common name is that of the site, and must be an alternative name, too.
absl::Status CheckSiteTexts(const TlsTexts& texts, const TlsFiles& files);
// FAILED_PRECONDITION unless the certificate has `member` among its alternative names.
absl::Status CheckNamesMember(const TlsTexts& texts, const TlsFiles& files, const std::string& member);

// When these files stop working, in seconds since the epoch: the certificate expires, an authority above it, or the
// last of the authorities. An error if a file can't be read.
absl::StatusOr<int64_t> ExpiryOf(const TlsFiles& files);

}  // namespace henge
