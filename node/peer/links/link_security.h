// The certificates and the certificate check that the links between sites use.
#pragma once

#include <functional>

#include "node/peer/socket_connection.h"
#include "platform/tls/tls_files.h"

namespace henge {

// All fields are empty on links without encryption. Any thread may call the functions while the LinkPort lives.
struct LinkSecurity {
  TlsFiles files;                   // The certificate files, which gRPC reloads periodically.
  std::function<TlsTexts()> texts;  // Returns the current content of the files.
  CertificateCheck check;
};

}  // namespace henge
