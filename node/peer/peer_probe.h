// Tries certificates with the other members before this node relies on them.
//
// The files of one node may fit together, and still be of an authority that no other member trusts. Only a handshake
// shows that. Blocks for some seconds at most.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "platform/tls/tls_files.h"

namespace henge {

struct ProbedPeer {
  std::string name;
  std::string address;
};

// FAILED_PRECONDITION if a connection to one of `peers` comes up with the files `present`, and fails with `next`. A
// member that is down therefore holds nothing up. If none answers, the present authorities must trust the new
// certificate.
absl::Status ProbePeers(const std::vector<ProbedPeer>& peers, const TlsFiles& present, const TlsTexts& next);

}  // namespace henge
