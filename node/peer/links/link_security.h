// What the links between sites need of a node's certificates. Plain values.
#pragma once

#include <functional>

#include "node/peer/peer_connection.h"
#include "platform/tls/tls_files.h"

namespace henge {

// Without encryption all are empty. The functions are for any thread, and work as long as the LinkPort.
struct LinkSecurity {
  TlsFiles files;                   // that gRPC reads again and again
  std::function<TlsTexts()> texts;  // their present content
  CertificateCheck check;
};

}  // namespace henge
