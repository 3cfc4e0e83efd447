#include "node/server/process/node_ports.h"

#include <numeric>
#include <optional>
#include <string>
#include <utility>

#include "core/base/status_macros.h"
#include "node/server/process/resp_port.h"
#include "node/server/startup/shard_count.h"
#include "platform/os/file_limit.h"

namespace henge {

absl::StatusOr<NodePorts> BindNodePorts(const NodePortParts& parts, NodeConfig* config) {
  NodePorts ports;
  HENGE_ASSIGN_OR_RETURN(const FileShares files,
                         ShareFiles(parts.files_max, config->members.size(), ShardCount(*config)));
  config->store.open_files_max = files.record_tables;
  config->store.hint_open_files_max = files.hint_tables;
  config->backups.open_files_max = files.backup_tables;
  const auto on_broken = [&stop = parts.stop](const absl::Status& why) {
    stop.Set({true, std::string(why.message())});
  };
  HENGE_ASSIGN_OR_RETURN(BoundAddress clients, parts.own_name.Listen(config->client_listen, BindAddress));
  HENGE_ASSIGN_OR_RETURN(BoundAddress peers, parts.own_name.Listen(config->peer_listen, BindAddress));
  config->client_listen = clients.address;
  config->peer_listen = peers.address;
  const ListenerLimits limits =
      LimitsForClients(files.client_bound, config->connections_per_host_max, /*encrypted=*/!config->tls.empty());
  ports.client = std::make_unique<Listener>(std::move(clients), limits, parts.clock, parts.tracer, on_broken);
  HENGE_ASSIGN_OR_RETURN(std::optional<BoundAddress> resp, BindRespPort(*config, parts.own_name));
  if (resp.has_value()) {
    config->resp_listen = resp->address;
    ports.resp = std::make_unique<Listener>(*std::move(resp), limits, parts.clock, parts.tracer, on_broken);
  }
  for (const auto& [address, port] : {std::pair(&config->resp_cluster_listen, &ports.resp_cluster),
                                      std::pair(&config->resp_sentinel_listen, &ports.resp_sentinel),
                                      std::pair(&config->memcached_listen, &ports.memcached)}) {
    if (address->empty()) continue;
    HENGE_ASSIGN_OR_RETURN(BoundAddress bound, parts.own_name.Listen(*address, BindAddress));
    *address = bound.address;
    *port = std::make_unique<Listener>(std::move(bound), limits, parts.clock, parts.tracer, on_broken);
  }
  const ListenerLimits for_peers = LimitsForPeers(files.peer_bound, /*encrypted=*/!config->peer_tls.empty());
  ports.peer = std::make_unique<Listener>(std::move(peers), for_peers, parts.clock, parts.tracer, on_broken);
  if (!config->site_listen.empty()) {
    HENGE_ASSIGN_OR_RETURN(BoundAddress sites, parts.own_name.Listen(config->site_listen, BindAddress));
    config->site_listen = sites.address;
    // The port for other sites may face the internet. It gets the limits of a client port, so that its connections
    // can't use up the descriptors needed for the cluster's members.
    const ListenerLimits for_sites = LimitsForClients(std::midpoint(files.client_bound, files.peer_bound),
                                                      config->connections_per_host_max, !config->site_tls.empty());
    ports.site = std::make_unique<Listener>(std::move(sites), for_sites, parts.clock, parts.tracer, on_broken);
  }
  parts.tracer.Event(Severity::kInfo, "OpenFiles",
                     {{"most", parts.files_max},
                      {"for_clients", static_cast<uint64_t>(files.client_bound)},
                      {"for_tables", static_cast<uint64_t>(files.record_tables + files.hint_tables)}});
  return ports;
}

}  // namespace henge
