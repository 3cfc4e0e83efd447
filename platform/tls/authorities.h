// The authorities that one side of a connection trusts. They judge a certificate as a handshake would do now.
//
// Immutable; any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"

struct x509_store_st;

namespace henge {

class Authorities {
 public:
  // `bundle` has PEM certificates. Without any, nobody is trusted.
  explicit Authorities(const std::string& bundle);

  // `chain` has a PEM certificate, then its intermediates. Returns the first expiry on its path to an authority, in
  // seconds since the epoch. UNAUTHENTICATED if there is no such path now; the message is a clause such as "it has
  // expired".
  absl::StatusOr<int64_t> ValidUntil(const std::string& chain) const;

 private:
  std::shared_ptr<x509_store_st> store_;
};

// The common name of the first certificate in `chain`; empty if it has none.
std::string CommonNameIn(const std::string& chain);
// Whether that certificate has `name` among its alternative names. Neither the common name nor wildcards count.
bool NamesExactly(const std::string& chain, const std::string& name);

}  // namespace henge
