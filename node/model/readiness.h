// Whether a node does its share of the cluster's work, so that an operator may stop the next one: the answer of
// /readyz.
//
// Pure; owned by whoever watches the node. A node must first get through its start: it serves, and the peers that it
// reaches also reach it. These conditions count only once. Otherwise a network partition would make healthy nodes
// unready, and a supervisor would take them from their clients. The others count at all times.
//
// Free space never counts. The disks of a cluster fill together, and clients must reach them to pop and delete.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/time.h"

namespace henge {

// A peer counts as down if a starting node has no connection to it after this time.
inline constexpr Duration kFirstDialTime = std::chrono::seconds(5);

struct ReadinessFacts {
  struct Peer {
    std::string name;
    bool reached = false;  // this node has a connection to it
    bool reaches = false;  // it has one to this node
  };

  // At all times:
  absl::Status door;        // why the node lets no client in
  absl::Status disk;        // why its disk doesn't work
  uint64_t rebuilding = 0;  // partitions whose reads the node doesn't answer yet (P15)
  bool bound = true;        // the cluster state names this node's store, so that its vote counts (P31)

  // Until the start is over:
  Duration uptime{0};
  absl::Status service;        // why it serves no clients
  bool eras_compared = true;   // it has asked its peers whether its disk is an old copy (P24)
  bool copies_caches = false;  // it is getting the keys of its caches from the other owners
  std::string peer_address;    // where the others dial it
  std::vector<Peer> peers;
};

class Readiness {
 public:
  // OK, or why the node is not ready.
  absl::Status Judge(const ReadinessFacts& facts);

 private:
  bool started_ = false;
};

}  // namespace henge
