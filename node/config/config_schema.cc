#include "node/config/config_schema.h"

#include "absl/strings/ascii.h"
#include "core/base/limits.h"
#include "node/config/memory_shares.h"

namespace henge {
namespace {

constexpr ConfigKey kSchema[] = {
    {"name",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.name; },
     {},
     "This node's name among the members. Needed with an initial cluster; a single node is n1 by default, and a node "
     "that joins gets a free name."},
    {"data_dir",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.store.data_dir; },
     {},
     "The data directory. It is locked against a second process."},
    {"backup_dir",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.backups.dir; },
     {},
     "The backup directory (backup.md), preferably on a disk that all nodes share and that is not the data disk. It "
     "must exist. Empty: this node makes no backups."},
    {"initial_cluster",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.initial_cluster; },
     {},
     "The first members, the same list on each: NAME=HOST:CLIENT_PORT/HOST:PEER_PORT[@ZONE], separated by commas. "
     "Empty: a single node."},
    {"join",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.join; },
     {},
     "HOST:PEER_PORT of some members of a cluster, separated by commas: this node becomes a new member. One that is a "
     "member already just starts."},
    {"auto_commit_joins",
     ConfigKind::kChoice,
     [](NodeConfig& c) { return &c.node.auto_commit_joins; },
     {.choices = "no|yes"},
     "yes: a node that has joined takes over its share of the data by itself. After a lost member was removed, the "
     "nodes also make its missing copies. no: both wait for `henge cluster plan` and `henge cluster commit`."},
    {"upgrade_delay",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.upgrade.delay; },
     {0, 30 * 86'400'000LL},
     "How long the cluster version stays at the previous release after all members run the new one (upgrade.md). After "
     "that no member can be downgraded. The shortest time among the members counts."},
    {"zone",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.zone; },
     {},
     "The zone of a node that joins. Empty: the node is a zone of its own."},
    {"cluster_token",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.token; },
     {},
     "Tells clusters with the same members apart; the same on each member. Empty: \"henge\", or for a single node one "
     "that is drawn at its first start and kept in its data. A node that joins need not know it."},
    {"replicas",
     ConfigKind::kInteger,
     [](NodeConfig& c) { return &c.replicas; },
     {1, kReplicasMax},
     "How many members keep each key. A property of the cluster: the same on each member, forever."},
    {"client_listen",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.client_listen; },
     {},
     "HOST:PORT where clients are served. Empty: this member's address in the initial cluster, or 127.0.0.1:7400 for a "
     "single node. Port 0: a free one."},
    {"peer_listen",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.peer_listen; },
     {},
     "HOST:PORT where the other members are served. Empty: as for client_listen, or 127.0.0.1:7401."},
    {"resp_listen",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.resp_listen; },
     {},
     "HOST:PORT where Redis clients are served (redis.md), with the encryption and access rules of client_listen. "
     "Empty: nowhere; but a henged without any setting takes 127.0.0.1:6379, or a free port if that is in use."},
    {"memcached_listen",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.memcached_listen; },
     {},
     "HOST:PORT where Memcached clients are served (caches.md), with the encryption and access rules of client_listen. "
     "Empty: nowhere."},
    {"memcached_bucket",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.memcached_bucket; },
     {},
     "The cache that Memcached clients use."},
    {"admin_listen",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.admin_listen; },
     {},
     "HOST:PORT where the console, metrics and health are served by HTTP: /, /metrics, /livez and /readyz. Empty: port "
     "7402 on the host of client_listen if that has port 7400, else a free port there. The start prints it."},
    {"admin_hosts",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.admin_hosts_text; },
     {},
     "Names by which others may reach admin_listen, separated by commas. Addresses, names without a dot and this "
     "member's hosts in the cluster state need not be listed. Under any other name only /livez and /readyz answer."},
    {"open_console",
     ConfigKind::kChoice,
     [](NodeConfig& c) { return &c.open_console; },
     {.choices = "no|yes"},
     "yes: other machines see the console even if this node has certificates or an access file, which the console's "
     "port can't check. no: they then get only /metrics, /livez and /readyz."},
    {"insecure_any_address",
     ConfigKind::kChoice,
     [](NodeConfig& c) { return &c.insecure_any_address; },
     {.choices = "no|yes"},
     "yes: listen beyond this machine without encryption, or without asking clients for a certificate or a token. "
     "Whoever reaches the ports can then read and write all data."},
    {"access_file",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.access_file; },
     {},
     "TOML file that says which clients may read, write and administer which buckets (security.md). All others are "
     "refused. The node takes changes of the file within seconds, and at once after SIGHUP. Empty: every client may do "
     "everything."},
    {"peer_dial",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.peer_dial_text; },
     {},
     "Where this node reaches other members, if not at their addresses in the initial cluster: NAME=HOST:PORT, "
     "separated by commas. For address translation, forwarded ports or proxies between the nodes; each node has its "
     "own."},
    {"client_advertise",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.client_advertise; },
     {},
     "HOST:PORT where clients reach this node. Empty: client_listen or, if that means all interfaces, this machine's "
     "address towards the default route. An initial cluster says it for its members."},
    {"resp_advertise",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.resp_advertise; },
     {},
     "HOST:PORT where clients of Redis Cluster reach this node. Empty: resp_listen or, if that means all interfaces, "
     "its port on the host where other clients reach this node."},
    {"resp_outage_wait",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.resp_outage_wait; },
     {0, 3'600'000},
     "How long a command of the Redis port waits while its keys can't be served, as without a majority. Its first "
     "attempt takes up to 5 s in any case."},
    {"peer_advertise",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.peer_advertise; },
     {},
     "HOST:PORT where the other members reach this node; as client_advertise."},
    {"shards",
     ConfigKind::kInteger,
     [](NodeConfig& c) { return &c.shards; },
     {0, 64},
     "Number of event loops among which the partitions are divided. 0: one per two cores, at most 8."},
    {"scheduling",
     ConfigKind::kChoice,
     [](NodeConfig& c) { return &c.batch_scheduling; },
     {.choices = "normal|batch"},
     "How the system schedules this node's threads. batch: a thread that wakes does not interrupt a running one, so "
     "that more work gathers for each. normal: for latency where other programs keep the same cores busy."},
    {"drain_timeout",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.drain_timeout; },
     {0, 600'000},
     "How long requests in progress may take to finish after SIGTERM or SIGINT. The process ends at most 4 s later: "
     "let its supervisor wait for that."},
    {"ready_file",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.ready_file; },
     {},
     "A file that is there while the node serves, with its addresses and process id: client=HOST:PORT, peer=HOST:PORT, "
     "admin=HOST:PORT, pid=NUMBER and, with a Redis port, resp=HOST:PORT, a line each. The node holds a lock (flock) "
     "on it, which ends with the process."},
    {"ready_fd",
     ConfigKind::kInteger,
     [](NodeConfig& c) { return &c.ready_fd; },
     {-1, 1 << 20},
     "An open file descriptor to write the same lines to once the node serves clients, closed afterwards. -1: none."},
    {"log.format",
     ConfigKind::kChoice,
     [](NodeConfig& c) { return &c.log_format; },
     {.choices = "auto|text|json"},
     "The format of a log line. auto: text on a terminal, else json."},
    {"log.level",
     ConfigKind::kChoice,
     [](NodeConfig& c) { return &c.log_level; },
     {.choices = "debug|info|warn|error|alarm"},
     "The least severe event that is logged."},
    {"log.file",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.log_file; },
     {},
     "A file to append the log to. Empty: standard error. After SIGHUP the node opens the file again, so that it can "
     "be rotated."},
    {"tls.cert",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.tls.certificate; },
     {},
     "PEM file with the certificate that clients see, and its chain. Encrypts the client port. `henge pki` makes one."},
    {"tls.key",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.tls.key; },
     {},
     "PEM file with the key of tls.cert. Only its owner and group may read it."},
    {"tls.ca",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.tls.authorities; },
     {},
     "PEM file with the authorities of clients. Clients must then show a certificate of theirs. Empty: none is asked "
     "for. A node that others can reach then needs an access_file."},
    {"tls.peer_cert",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.peer_tls.certificate; },
     {},
     "As tls.cert, between members. It must name this member."},
    {"tls.peer_key",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.peer_tls.key; },
     {},
     "PEM file with the key of tls.peer_cert."},
    {"tls.peer_ca",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.peer_tls.authorities; },
     {},
     "PEM file with the authorities that sign the certificates of members. They must sign nothing else."},
    {"store.block_cache",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.store.block_cache_bytes; },
     {1 << 20, kConfigNoMax},
     "Cache of blocks that were read from the disk. auto: a sixteenth of the memory that the process may use, from "
     "32MiB to 4GiB.",
     FitCache},
    {"store.record_cache",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.record_cache_bytes; },
     {0, kConfigNoMax},
     "Cache of the records that were read or written last; it answers reads without the store. auto: a sixteenth of "
     "the memory that the process may use, from 56MiB to 4GiB. 0: none.",
     FitCache},
    {"store.write_buffer",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.store.write_buffer_bytes; },
     {1 << 20, int64_t{1} << 32},
     "Size of a write buffer, which gathers records in memory until they are written as a sorted table. auto: from "
     "16MiB to 64MiB, so that all write buffers together stay below a sixteenth of the memory and below "
     "store.free_for_writes.",
     FitWriteBuffer},
    {"store.write_buffers",
     ConfigKind::kInteger,
     [](NodeConfig& c) { return &c.store.write_buffers_max; },
     {2, 64},
     "How many write buffers there may be."},
    {"store.blob_min",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.store.blob_bytes_min; },
     {256, int64_t{1} << 30},
     "Values from this size go to files of their own."},
    {"store.free_for_writes",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.store.free_bytes_for_writes; },
     {0, kConfigNoMax},
     "With less free space than this on the disk, beside what the next compaction needs, puts are refused; reads and "
     "deletes go on. With less than twice as much, no copies from other members are taken. Not less than all write "
     "buffers together."},
    {"store.free_for_control",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.store.free_bytes_for_control; },
     {0, kConfigNoMax},
     "With less free space than this, deletes are refused too."},
    {"hints.bytes_max",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.hint_bytes_max; },
     {0, kConfigNoMax},
     "Size of all hints that this node keeps for members that don't answer; beyond it another node must store them. 0: "
     "none."},
    {"background.rate",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.background.bytes_per_second_max; },
     {1 << 16, int64_t{1} << 40},
     "How many bytes per second this node moves at most for hints, repairs and backups. The rate falls while requests "
     "of clients are slow, at most to 5 %. Moves of partitions may take as much again.",
     nullptr,
     /*reloadable=*/true},
    {"background.move_floor",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.background.move_floor_bytes_per_second; },
     {1 << 16, int64_t{1} << 40},
     "The bytes per second that moves of partitions keep on this node, however slow the requests of clients get. They "
     "never exceed background.rate.",
     nullptr,
     /*reloadable=*/true},
    {"lww.future_stamps",
     ConfigKind::kChoice,
     [](NodeConfig& c) { return &c.node.exceed_future_stamps; },
     {.choices = "refuse|exceed"},
     "What becomes of a write in a last-writer-wins bucket if a wrong clock has stamped the key's last version in the "
     "future. refuse: it fails until that time has passed. exceed: it gets a later stamp still; see clocks.md."},
    {"scrub.pause",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.scrub.pause; },
     {1, 3'600'000},
     "The pause before each partition whose records are read from the disk and checked. By default a full store takes "
     "a day."},
    {"request.timeout",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.coordinator.budget_default; },
     {1, 600'000},
     "The timeout of a request that sets none."},
    {"request.timeout_max",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.coordinator.budget_max; },
     {1, 3'600'000},
     "The longest timeout that a request may set."},
    {"gossip.probe_interval",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.gossip.probe_interval; },
     {50, 60'000},
     "How often this node probes one of the other members."},
    {"gossip.probe_timeout",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.gossip.probe_timeout; },
     {10, 60'000},
     "Timeout of a direct probe, after which other members are asked to probe indirectly. Shorter than "
     "gossip.probe_interval."},
    {"gossip.suspicion_min",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.gossip.suspicion.min; },
     {50, 3'600'000},
     "How long a suspected member has to refute the suspicion before it is declared dead, if other members confirm "
     "it."},
    {"gossip.suspicion_max",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.gossip.suspicion.max; },
     {50, 3'600'000},
     "The same timeout while no other member has confirmed the suspicion. Not shorter than gossip.suspicion_min."},
    {"limits.in_flight",
     ConfigKind::kInteger,
     [](NodeConfig& c) { return &c.node.coordinator.in_flight_max; },
     {1, 1 << 20},
     "Requests of clients at once in one shard; more are answered RESOURCE_EXHAUSTED."},
    {"limits.in_flight_bytes",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.coordinator.in_flight_bytes_max; },
     {1 << 20, kConfigNoMax},
     "Size of their keys and values, in one shard. The large records that they read may take as much again. auto: a "
     "32nd of the memory that the process may use, from 16MiB to "
     "64MiB.",
     FitQueue},
    {"limits.peer_queue",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.peer_queue_bytes_max; },
     {1 << 20, int64_t{1} << 32},
     "What may wait to be sent to one peer. auto: a 32nd of the memory that the process may use, from 8MiB to 32MiB.",
     FitQueue},
    {"limits.network_memory",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.network_memory_bytes_max; },
     {16 << 20, kConfigNoMax},
     "Buffers of all connections of clients together. Those of members, and those of the Redis port, may each take as "
     "much again. auto: a quarter of the "
     "memory that the process may use, from 128MiB to 256MiB.",
     FitNetwork},
    {"limits.reply_memory",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.reply_bytes_max; },
     {16 << 20, kConfigNoMax},
     "Replies that clients have not read yet, of all clients together. What scans read at once may take as much again. "
     "auto: a sixteenth of the memory that the process may use, from 64MiB to 4GiB.",
     FitCache},
    {"limits.collection_memory",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.collection_bytes_max; },
     {1 << 20, kConfigNoMax},
     "The large hashes, sets, lists and streams that this node serves. It unloads those that were not used lately, and "
     "none may grow beyond this. auto: a quarter of the memory that the process may use, at least 64MiB.",
     FitCollections},
    {"limits.cache_memory",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.cache_bytes_max; },
     {1 << 20, kConfigNoMax},
     "All cache buckets on this node. If their bounds add up to more, each gets its share of this. auto: a quarter of "
     "the memory that the process may use, at least 64MiB.",
     FitCollections},
    {"limits.connections_per_host",
     ConfigKind::kInteger,
     [](NodeConfig& c) { return &c.connections_per_host_max; },
     {0, 1 << 20},
     "Connections of clients at once from one host: an IPv4 address, or an IPv6 network of 64 bits. Programs behind "
     "address translation count as one host. 0: any number."},
};

}  // namespace

std::span<const ConfigKey> ConfigSchema() { return kSchema; }

const ConfigKey* FindConfigKey(std::string_view name) {
  for (const ConfigKey& key : kSchema) {
    if (key.name == name) return &key;
  }
  return nullptr;
}

std::string FlagOf(const ConfigKey& key) {
  std::string flag = "--";
  for (char c : key.name) flag.push_back(c == '.' || c == '_' ? '-' : c);
  return flag;
}

std::string EnvironmentOf(const ConfigKey& key) {
  std::string name = "HENGE_";
  for (char c : key.name) name.push_back(c == '.' ? '_' : absl::ascii_toupper(static_cast<unsigned char>(c)));
  return name;
}

}  // namespace henge
