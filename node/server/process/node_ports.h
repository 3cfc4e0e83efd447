// The ports of a node for peers and clients, and the share of its open files that each may take.
//
// Owned by the process's set-up code. They are bound before the store is opened, and serve nobody until they are
// started.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "node/config/node_config.h"
#include "node/server/listeners/listener.h"
#include "node/server/startup/own_name.h"
#include "platform/os/stop_event.h"

namespace henge {

struct NodePorts {
  std::unique_ptr<Listener> peer;
  std::unique_ptr<Listener> client;
  std::unique_ptr<Listener> resp;           // null if the node has none
  std::unique_ptr<Listener> resp_cluster;   // likewise
  std::unique_ptr<Listener> resp_sentinel;  // likewise
  std::unique_ptr<Listener> memcached;      // likewise
  std::unique_ptr<Listener> site;           // likewise
};

// All outlive the ports.
struct NodePortParts {
  uint64_t files_max;
  OwnName& own_name;
  StopEvent& stop;  // is set if a port can't be served any more
  const Clock& clock;
  Tracer& tracer;
};

// `config` gets the addresses that were bound, and the stores' shares of the open files.
absl::StatusOr<NodePorts> BindNodePorts(const NodePortParts& parts, NodeConfig* config);

}  // namespace henge
