// Binds a node's ports for peers and clients, and divides its limit of open files among them.
//
// The process's startup code owns the ports. They are bound before the store is opened, and serve nobody until they are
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
  std::unique_ptr<Listener> resp;  // This port and those below are null if the node doesn't have them.
  std::unique_ptr<Listener> resp_cluster;
  std::unique_ptr<Listener> resp_sentinel;
  std::unique_ptr<Listener> memcached;
  std::unique_ptr<Listener> site;
};

// The dependencies of BindNodePorts(). The referenced objects must outlive the ports.
struct NodePortParts {
  uint64_t files_max;
  OwnName& own_name;
  StopEvent& stop;  // It is set if a port fails permanently.
  const Clock& clock;
  Tracer& tracer;
};

// Binds all ports. Updates `config` with the bound addresses and with the number of files that the stores may keep
// open.
absl::StatusOr<NodePorts> BindNodePorts(const NodePortParts& parts, NodeConfig* config);

}  // namespace henge
