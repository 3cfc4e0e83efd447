// Derives the address and the options of the Redis port from the node's settings.
#pragma once

#include <optional>

#include "absl/status/statusor.h"
#include "node/config/node_config.h"
#include "node/frontend/resp/port_context.h"
#include "node/server/startup/own_name.h"
#include "platform/net/listen_address.h"

namespace henge {

// Binds the Redis port, or returns nullopt if the node has none. Its errors are those of OwnName::Listen().
absl::StatusOr<std::optional<BoundAddress>> BindRespPort(const NodeConfig& config, OwnName& own_name);

// Returns the Redis port's options. `config` must already contain the addresses that were bound.
RespOptions RespOptionsOf(const NodeConfig& config, int connections_max, const TlsServer* tls);

}  // namespace henge
