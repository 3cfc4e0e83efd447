// The settings of henged, checked and typed.
//
// The member initialisers here, and those of the components' own options, are the defaults of the settings.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/time.h"
#include "core/model/ring/cluster_state.h"
#include "node/config/config_sources.h"
#include "node/shards/node.h"
#include "platform/s3/s3_settings.h"
#include "platform/tls/tls_files.h"
#include "storage/backup/backup_files.h"
#include "storage/records/store_engine.h"

namespace henge {

// As long as a request that brings no time limit may take.
constexpr Duration kDrainTimeoutDefault = std::chrono::seconds(5);
// For all that comes after the drain, whatever hangs.
constexpr Duration kCloseTimeMax = std::chrono::seconds(4);
// Docker kills a process that still runs 10 s after SIGTERM.
static_assert(kDrainTimeoutDefault + kCloseTimeMax < std::chrono::seconds(10));

enum class LogFormatChoice : uint8_t { kAuto, kText, kJson };

struct NodeConfig {
  std::string name;
  bool named = true;                   // false: `name` is a default
  std::string join;                    // as it was given
  std::vector<std::string> seeds;      // of `join`; empty = this node founds its cluster, or has joined it before
  std::string zone;                    // of a node that joins
  std::string initial_cluster;         // as it was given
  std::vector<InitialMember> members;  // of `initial_cluster`; empty = a single node
  std::string token;                   // empty = drawn and kept, for a single node
  uint32_t replicas = kReplicasDefault;
  std::string client_listen;
  std::string peer_listen;
  std::string admin_listen;
  std::string resp_listen;       // empty: no Redis port, unless `all_defaults`
  std::string memcached_listen;  // empty: no Memcached port
  std::string memcached_bucket = "memcached";
  std::string resp_advertise;
  std::string resp_cluster_listen;  // empty: no port for clients of Redis Cluster
  std::string resp_cluster_advertise;
  std::string resp_cluster_outside;
  std::string resp_sentinel_listen;  // empty: no port that is only a sentinel
  std::string resp_sentinel_advertise;
  std::string resp_sentinel_names = "mymaster";
  bool resp_sentinel_public = false;
  bool resp_standalone = false;
  bool admits_tls12 = false;  // at the Redis and Memcached ports
  Duration resp_outage_wait = std::chrono::seconds(60);
  bool all_defaults = false;             // no setting was given
  std::string admin_hosts_text;          // as it was given
  std::vector<std::string> admin_hosts;  // names of this node at the admin port that the cluster doesn't know
  bool open_console = false;             // to other machines, even if this node knows its clients
  TlsFiles tls;                          // towards clients
  TlsFiles peer_tls;                  // between members; authorities are needed, so that no client passes for a member
  std::string access_file;            // empty: every client may do everything
  bool insecure_any_address = false;  // let whoever reaches the ports read and write
  std::string peer_dial_text;         // as it was given
  std::map<std::string, std::string> peer_dial;  // member's name -> where this node reaches it instead
  // Where others reach a node that no initial cluster lists; empty = where it listens.
  std::string client_advertise;
  std::string peer_advertise;
  std::string site_listen;                       // empty: no link port, and the node calls no other site
  TlsFiles site_tls;                             // between sites; as `peer_tls`, with a third authority
  std::string site_dial_text;                    // as it was given
  std::map<std::string, std::string> site_dial;  // site's name -> where this node reaches it instead
  int shards = 0;                                // 0 = by the cores
  bool batch_scheduling = true;                  // platform/os/scheduling.h
  Duration drain_timeout = kDrainTimeoutDefault;
  std::string ready_file;
  int ready_fd = -1;
  LogFormatChoice log_format = LogFormatChoice::kAuto;
  Severity log_level = Severity::kInfo;
  std::string log_file;
  StoreOptions store{.data_dir = "./henge-data"};
  BackupPlace backups;
  S3Settings s3;
  std::optional<S3Place> s3_place;  // of backup_dir, if that is a URL
  NodeOptions node;                 // without what the process learns at its start: `self`, `state` and the callbacks
  size_t peer_queue_bytes_max = kPeerQueueBytesDefault;
  size_t network_memory_bytes_max = size_t{128} << 20;
  size_t command_memory_bytes_max = size_t{256} << 20;
  uint64_t reply_bytes_max = uint64_t{64} << 20;
  int connections_per_host_max = 16'384;  // of clients; 0 = any number
  uint64_t memory_bytes = 0;              // what this process may use; settings with "auto" follow it
  int cores = 0;                          // likewise, rounded down

  bool single() const { return members.empty() && seeds.empty(); }
  bool encrypts() const { return !tls.empty() || !peer_tls.empty() || !site_tls.empty(); }
  // Whether only this machine sees the console: others could do so without the certificate or token that clients need.
  bool console_is_local() const { return !open_console && !(tls.empty() && peer_tls.empty() && access_file.empty()); }
};

// `memory_bytes` and `cores` are what this process may use. INVALID_ARGUMENT for settings that don't fit together.
absl::StatusOr<NodeConfig> MakeNodeConfig(const Settings& settings, uint64_t memory_bytes, double cores = 0);

}  // namespace henge
