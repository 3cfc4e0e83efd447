#include "node/config/node_config.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "node/config/config_value.h"
#include "node/config/initial_cluster.h"
#include "node/config/path_settings.h"
#include "platform/net/host_port.h"
#include "storage/rocksdb/database/data_dir.h"

namespace henge {
namespace {

constexpr char kSingleName[] = "n1";
constexpr char kNewName[] = "new";  // in the log until the cluster has chosen one
constexpr char kSingleClientListen[] = "127.0.0.1:7400";
constexpr char kSinglePeerListen[] = "127.0.0.1:7401";
constexpr char kUsualClientPort[] = "7400";
constexpr char kUsualAdminPort[] = "7402";
constexpr char kTokenDefault[] = "henge";
constexpr Duration kSiteAwayMin = std::chrono::seconds(10);

// The rest of what a cluster's member is told; `members` are parsed.
absl::Status FillMember(NodeConfig* config) {
  if (config->name.empty()) {
    return absl::InvalidArgumentError("an initial cluster is given and no name: say which of its members this node is");
  }
  auto self = std::find_if(config->members.begin(), config->members.end(),
                           [config](const InitialMember& m) { return m.name == config->name; });
  if (self == config->members.end()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "this node is named ", config->name, ", which the initial cluster doesn't list: add it, or change the name"));
  }
  if (config->client_listen.empty()) config->client_listen = self->client_address;
  if (config->peer_listen.empty()) config->peer_listen = self->peer_address;
  if (config->token.empty()) config->token = kTokenDefault;
  if (!config->client_advertise.empty() || !config->peer_advertise.empty()) {
    return absl::InvalidArgumentError(
        "client_advertise and peer_advertise are for a node that no initial cluster lists: here that list says it");
  }
  if (!config->seeds.empty()) {
    return absl::InvalidArgumentError(
        "join and initial_cluster are both given: the first members of a new cluster list each other, and a node that "
        "comes later names some of them with join");
  }
  // Only the data directory knows the members that have joined since the first start.
  std::error_code error;
  const bool may_have_grown = std::filesystem::exists(DataDir::DatabasePathIn(config->store.data_dir), error);
  for (const auto& [name, address] : config->peer_dial) {
    const bool listed =
        may_have_grown || std::any_of(config->members.begin(), config->members.end(),
                                      [&name = name](const InitialMember& m) { return m.name == name; });
    if (!listed || name == config->name) {
      return absl::InvalidArgumentError(absl::StrCat("peer_dial has an address for \"", name,
                                                     "\", which is not another member of the initial cluster"));
    }
  }
  // The same checks that the first start makes.
  return MakeInitialState(config->token, config->replicas, config->members).status();
}

// Its cluster may have grown since, so `peer_dial` may name members that only the data directory knows.
absl::Status FillSingle(NodeConfig* config) {
  config->named = !config->name.empty();
  if (!config->named) config->name = config->seeds.empty() ? kSingleName : kNewName;
  HENGE_RETURN_IF_ERROR(CheckMember({.name = config->name}));
  if (config->client_listen.empty()) config->client_listen = kSingleClientListen;
  if (config->peer_listen.empty()) config->peer_listen = kSinglePeerListen;
  return absl::OkStatus();
}

absl::Status CheckAdvertised(const char* setting, const std::string& address) {
  if (address.empty()) return absl::OkStatus();
  if (absl::Status status = CheckAddress(address, 1); !status.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(setting, " ", status.message()));
  }
  if (!IsWildcardHost(SplitHostPort(address).host)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(setting, " is ", address, ", which nobody else can use: give an address of this machine"));
}

absl::Status CheckMemcachedPort(const NodeConfig& config) {
  if (config.memcached_listen.empty()) return absl::OkStatus();
  if (absl::Status status = CheckAddress(config.memcached_listen, 0); !status.ok()) {
    return absl::InvalidArgumentError(absl::StrCat("memcached_listen ", status.message()));
  }
  const absl::Status named = CheckBucketName(config.memcached_bucket);
  return named.ok() ? named : absl::InvalidArgumentError(absl::StrCat("memcached_bucket: ", named.message()));
}

// Checks the settings NAME_listen and NAME_advertise of a Redis port beside the plain one.
absl::Status CheckFurtherRespPort(const NodeConfig& config, const std::string& name, const std::string& listen,
                                  const std::string& advertise) {
  if (listen.empty()) {
    if (advertise.empty()) return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrCat(name, "_advertise is given without ", name, "_listen: say where that port listens"));
  }
  if (config.resp_listen.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(name, "_listen is given without resp_listen: say where the plain Redis port listens, too"));
  }
  if (absl::Status status = CheckAddress(listen, 0); !status.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(name, "_listen ", status.message()));
  }
  return CheckAdvertised((name + "_advertise").c_str(), advertise);
}

absl::Status CheckRespClusterPort(const NodeConfig& config) {
  HENGE_RETURN_IF_ERROR(
      CheckFurtherRespPort(config, "resp_cluster", config.resp_cluster_listen, config.resp_cluster_advertise));
  if (config.resp_cluster_listen.empty() && !config.resp_cluster_outside.empty()) {
    return absl::InvalidArgumentError(
        "resp_cluster_outside is given without resp_cluster_listen: say where that port listens");
  }
  return CheckAdvertised("resp_cluster_outside", config.resp_cluster_outside);
}

absl::Status CheckRespPort(const NodeConfig& config) {
  HENGE_RETURN_IF_ERROR(CheckRespClusterPort(config));
  HENGE_RETURN_IF_ERROR(
      CheckFurtherRespPort(config, "resp_sentinel", config.resp_sentinel_listen, config.resp_sentinel_advertise));
  if (config.resp_listen.empty()) {
    if (config.resp_advertise.empty()) return absl::OkStatus();
    return absl::InvalidArgumentError("resp_advertise is given without resp_listen: say where the Redis port listens");
  }
  if (absl::Status status = CheckAddress(config.resp_listen, 0); !status.ok()) {
    return absl::InvalidArgumentError(absl::StrCat("resp_listen ", status.message()));
  }
  return CheckAdvertised("resp_advertise", config.resp_advertise);
}

absl::Status FillSitePort(NodeConfig* config) {
  HENGE_ASSIGN_OR_RETURN(config->site_dial, ParseSiteDial(config->site_dial_text));
  const Duration away_max = config->node.sites.away_max;
  if (away_max != Duration{0} && away_max < kSiteAwayMin) {
    return absl::InvalidArgumentError(
        "sites.away_max is less than 10s, so a restart could remove a site for good: give more, or 0 for never");
  }
  if (config->site_listen.empty()) {
    if (config->site_tls.empty() && config->site_dial.empty()) return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrCat(config->site_tls.empty() ? "site_dial is" : "certificates of a site are",
                     " given without site_listen: say where the link port listens"));
  }
  if (absl::Status status = CheckAddress(config->site_listen, 0); !status.ok()) {
    return absl::InvalidArgumentError(absl::StrCat("site_listen ", status.message()));
  }
  if (config->site_tls.empty() || !config->site_tls.authorities.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError("tls.site_cert is given without tls.site_ca: sites must know each other");
}

// A fixed port beside the usual one. Several nodes on one machine have other ports, and must not take each other's.
std::string AdminListenOf(const std::string& client_listen) {
  const HostPort clients = SplitHostPort(client_listen);
  return JoinHostPort(clients.host, clients.port == kUsualClientPort ? kUsualAdminPort : "0");
}

absl::Status CheckGossip(const SwimSettings& gossip) {
  if (gossip.probe_timeout >= gossip.probe_interval) {
    return absl::InvalidArgumentError(
        "gossip.probe_timeout is not shorter than gossip.probe_interval: the others need the time between to help");
  }
  if (gossip.suspicion.max < gossip.suspicion.min) {
    return absl::InvalidArgumentError("gossip.suspicion_max is shorter than gossip.suspicion_min");
  }
  return absl::OkStatus();
}

// The buffers that the process will certainly fill must fit its memory: else the system kills it under load.
// `memory_bytes` 0 is unknown.
absl::Status CheckMemory(const NodeConfig& config) {
  const uint64_t needed = config.store.block_cache_bytes + config.node.record_cache_bytes +
                          config.store.write_buffer_bytes * static_cast<uint64_t>(config.store.write_buffers_max);
  if (config.memory_bytes == 0 || needed <= config.memory_bytes) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "this process may use ", config.memory_bytes >> 20, " MiB of memory, but its caches and write buffers ",
      "take up to ", needed >> 20, " MiB: raise the limit of its container or service, or lower ",
      "store.block_cache, store.record_cache or store.write_buffer"));
}

// Backups and stores would be folders side by side, and a backup could have the name of a store.
absl::Status CheckBackupDir(const NodeConfig& config) {
  const auto normal = [](const std::string& dir) { return (std::filesystem::path(dir) / "").lexically_normal(); };
  if (config.backups.dir.empty() || normal(config.backups.dir) != normal(config.store.data_dir)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "backup_dir is the same directory as data_dir: name another one, best on another disk");
}

// Sizes and times that must fit together.
absl::Status CheckLimits(const NodeConfig& config) {
  if (config.store.free_bytes_for_control > config.store.free_bytes_for_writes) {
    return absl::InvalidArgumentError(
        "store.free_for_control is more than store.free_for_writes: puts must be refused before deletes are");
  }
  // A put that was taken must still find room when its write buffer becomes a table.
  const uint64_t buffers_bytes =
      config.store.write_buffer_bytes * static_cast<uint64_t>(config.store.write_buffers_max);
  if (config.store.free_bytes_for_writes < buffers_bytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("store.free_for_writes is less than what the write buffers may hold: give at least ",
                     (buffers_bytes + (1 << 20) - 1) >> 20, "MiB, or lower store.write_buffer or store.write_buffers"));
  }
  if (config.node.coordinator.budget_default > config.node.coordinator.budget_max) {
    return absl::InvalidArgumentError("request.timeout is more than request.timeout_max");
  }
  HENGE_RETURN_IF_ERROR(CheckMemory(config));
  return CheckGossip(config.node.gossip);
}

}  // namespace

absl::StatusOr<NodeConfig> MakeNodeConfig(const Settings& settings, uint64_t memory_bytes, double cores) {
  NodeConfig config;
  config.cores = static_cast<int>(cores);
  config.memory_bytes = memory_bytes;
  config.all_defaults = std::ranges::all_of(settings, [](const auto& one) { return one.second.origin == "default"; });
  // Twice, because what "auto" gives depends on other settings.
  for (int round = 0; round < 2; ++round) {
    for (const ConfigKey& key : ConfigSchema()) {
      SetConfigValue(key, settings.at(std::string(key.name)).value, &config);
    }
  }
  if (config.store.data_dir.empty()) return absl::InvalidArgumentError("data_dir is empty: say where the data lies");
  HENGE_RETURN_IF_ERROR(CheckPathSettings(config));
  HENGE_ASSIGN_OR_RETURN(config.peer_dial, ParsePeerDial(config.peer_dial_text));
  HENGE_ASSIGN_OR_RETURN(config.admin_hosts, ParseHosts(config.admin_hosts_text));
  HENGE_ASSIGN_OR_RETURN(config.seeds, ParseSeeds(config.join));
  if (!config.zone.empty() && config.seeds.empty()) {
    return absl::InvalidArgumentError(
        "zone is for a node that joins: the initial cluster names zones with @, and 'henge cluster zone' changes them");
  }
  if (config.initial_cluster.empty()) {
    HENGE_RETURN_IF_ERROR(FillSingle(&config));
  } else {
    HENGE_ASSIGN_OR_RETURN(config.members, ParseInitialCluster(config.initial_cluster));
    HENGE_RETURN_IF_ERROR(FillMember(&config));
  }
  if (config.admin_listen.empty()) config.admin_listen = AdminListenOf(config.client_listen);
  for (const std::string& address : {config.client_listen, config.peer_listen, config.admin_listen}) {
    if (absl::Status status = CheckAddress(address, 0); !status.ok()) {
      return absl::InvalidArgumentError(absl::StrCat("the address to listen on ", status.message()));
    }
  }
  if (config.client_listen == config.peer_listen && SplitHostPort(config.client_listen).port != "0") {
    return absl::InvalidArgumentError(absl::StrCat("client_listen and peer_listen are both ", config.client_listen,
                                                   ": clients and members need a port each"));
  }
  HENGE_RETURN_IF_ERROR(CheckAdvertised("client_advertise", config.client_advertise));
  HENGE_RETURN_IF_ERROR(CheckAdvertised("peer_advertise", config.peer_advertise));
  HENGE_RETURN_IF_ERROR(CheckRespPort(config));
  HENGE_RETURN_IF_ERROR(CheckMemcachedPort(config));
  HENGE_RETURN_IF_ERROR(FillSitePort(&config));
  if (!config.peer_tls.empty() && config.peer_tls.authorities.empty()) {
    return absl::InvalidArgumentError("tls.peer_cert is given without tls.peer_ca: members must know each other");
  }
  HENGE_RETURN_IF_ERROR(CheckLimits(config));
  HENGE_RETURN_IF_ERROR(CheckBackupDir(config));
  if (IsUrl(config.backups.dir)) {
    HENGE_ASSIGN_OR_RETURN(config.s3_place, FindS3Place(config.backups.dir, config.s3, ReadProcessVariable));
  }
  config.node.free_bytes_kept = 2 * config.store.free_bytes_for_writes;
  config.node.scan.read_bytes_max = config.reply_bytes_max;
  // The node empties this folder, so its name is one that no operator gives to a backup_dir.
  config.backups.scratch = config.store.data_dir + "/backup~links";
  config.backups.free_bytes_kept = config.node.free_bytes_kept;
  config.backups.data_free_bytes_kept = config.node.free_bytes_kept;
  return config;
}

}  // namespace henge
