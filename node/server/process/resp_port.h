// From the settings to the address and the options of the Redis port.
#pragma once

#include <optional>

#include "absl/status/statusor.h"
#include "node/config/node_config.h"
#include "node/frontend/resp/port_context.h"
#include "node/server/startup/own_name.h"
#include "platform/net/listen_address.h"

namespace henge {

// None if the node has no Redis port. Errors as OwnName::Listen().
absl::StatusOr<std::optional<BoundAddress>> BindRespPort(const NodeConfig& config, OwnName& own_name);

// `config` has the ports that were bound.
RespOptions RespOptionsOf(const NodeConfig& config, int connections_max, const TlsServer* tls);

}  // namespace henge
