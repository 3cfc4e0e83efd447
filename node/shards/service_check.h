// Whether a node can serve clients: from its ring, the members that it reaches, and those whose reads count.
//
// Pure. A node that the door keeps closed serves nobody. Neither does one that is alone and can't meet a quorum.
#pragma once

#include <set>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "core/model/ring/ring.h"

namespace henge {

struct Service {
  bool reads = false;   // some key can be read, by the default quorum of some bucket
  bool writes = false;  // some key can be written, likewise
};

// `up`: this node and the members that it reaches. `whole`: those of them that answer reads (P15).
Service ServiceOf(const Ring& ring, const std::set<MemberId>& up, const std::set<MemberId>& whole);

// Follows the service of one node, so that its health neither flaps nor lies. It becomes OK once reads and writes work.
// It stays so until neither does, because a node that still takes writes should get them.
class ServiceWatch {
 public:
  // `door`: why no client is let in (Door::Check). Returns why the node serves nobody now; OK if it serves.
  const absl::Status& Note(const absl::Status& door, const Service& service, bool recovering);
  const absl::Status& status() const { return status_; }

 private:
  absl::Status status_ = absl::UnavailableError("this node is starting");
};

}  // namespace henge
