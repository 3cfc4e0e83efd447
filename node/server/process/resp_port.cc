#include "node/server/process/resp_port.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "platform/net/host_port.h"
#include "platform/runtime/os_random.h"

namespace henge {
namespace {

constexpr char kUsualRespListen[] = "127.0.0.1:6379";
constexpr char kSpareRespListen[] = "127.0.0.1:0";

std::string AdvertisedRespAddress(const NodeConfig& config, const std::string& listen, const std::string& advertise) {
  if (listen.empty() || !advertise.empty()) return advertise;
  std::string for_clients = config.client_advertise;
  for (const InitialMember& member : config.members) {
    if (member.name == config.name) for_clients = member.client_address;
  }
  const HostPort listens = SplitHostPort(listen);
  if (for_clients.empty() || !IsWildcardHost(listens.host)) return ReachableAddress(listen);
  return JoinHostPort(SplitHostPort(for_clients).host, listens.port);
}

}  // namespace

absl::StatusOr<std::optional<BoundAddress>> BindRespPort(const NodeConfig& config, OwnName& own_name) {
  std::string address = config.resp_listen;
  if (address.empty()) {
    if (!config.all_defaults) return std::optional<BoundAddress>();
    address = BindAddress(kUsualRespListen).ok() ? kUsualRespListen : kSpareRespListen;
  }
  HENGE_ASSIGN_OR_RETURN(BoundAddress bound, own_name.Listen(address, BindAddress));
  return std::optional(std::move(bound));
}

RespOptions RespOptionsOf(const NodeConfig& config, int connections_max, const TlsServer* tls) {
  OsRandom random;
  std::string run_id;
  for (int i = 0; i < 5; ++i) absl::StrAppend(&run_id, absl::Hex(random.Next64() >> 32, absl::kZeroPad8));
  return {
      .endpoint = {AdvertisedRespAddress(config, config.resp_listen, config.resp_advertise),
                   AdvertisedRespAddress(config, config.resp_cluster_listen, config.resp_cluster_advertise),
                   config.resp_cluster_outside},
      .sentinel_address = AdvertisedRespAddress(config, config.resp_sentinel_listen, config.resp_sentinel_advertise),
      .sentinel_names = absl::StrSplit(config.resp_sentinel_names, absl::ByAnyChar(", "), absl::SkipEmpty()),
      .sentinel_public = config.resp_sentinel_public,
      .standalone = config.resp_standalone,
      .run_id = std::move(run_id),
      .connections_max = connections_max,
      .input_bytes_max = config.network_memory_bytes_max,
      .tls = tls,
      .outage_wait = config.resp_outage_wait,
      .command_bytes_max = config.node.command_bytes_max,
      .large_commands_bytes_max = config.command_memory_bytes_max};
}

}  // namespace henge
