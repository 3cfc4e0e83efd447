#include "node/config/config_schema.h"

#include <iterator>
#include <vector>

#include "absl/strings/ascii.h"
#include "core/base/limits.h"
#include "node/config/tuning_schema.h"

namespace henge {
namespace {

// Who the node is, where it listens, and which files it uses.
constexpr ConfigKey kSetupSchema[] = {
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
     "The backup directory (docs/guide/backup.md), preferably on a disk that all nodes share and that is not the data "
     "disk. It must exist. Or s3://BUCKET/PREFIX. Empty: this node makes no backups."},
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
     "How long the cluster version stays at the previous release after all members run the new one "
     "(docs/guide/upgrade.md). After that no member can be downgraded. The shortest time among the members counts."},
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
     "How many members keep each key when the cluster is founded; the same on each founder. Leave it as it is later: "
     "`henge cluster replicas` changes the number of a running cluster."},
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
     "HOST:PORT where Redis clients are served (docs/guide/redis.md), with the encryption and access rules of "
     "client_listen. Empty: nowhere; but a henged without any setting takes 127.0.0.1:6379, or a free port if that is "
     "in use."},
    {"resp_cluster_listen",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.resp_cluster_listen; },
     {},
     "HOST:PORT of a second Redis port, for clients of Redis Cluster. It answers SCAN, DBSIZE and the like for its own "
     "slots only, and CLUSTER SLOTS at either port announces it. Set it on all nodes. Empty: nowhere."},
    {"resp_sentinel_listen",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.resp_sentinel_listen; },
     {},
     "HOST:PORT of a Redis port that is a sentinel and nothing else, for clients of Redis Sentinel. It sends them to "
     "resp_listen. Empty: nowhere."},
    {"memcached_listen",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.memcached_listen; },
     {},
     "HOST:PORT where Memcached clients are served (docs/guide/caches.md), with the encryption and access rules of "
     "client_listen. Empty: nowhere."},
    {"memcached_bucket",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.memcached_bucket; },
     {},
     "The cache that Memcached clients use."},
    {"site_listen",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.site_listen; },
     {},
     "HOST:PORT of the link port, where the nodes of other sites are served (docs/guide/sites.md); 7403 is usual. Set "
     "it on all nodes of a site. Empty: nowhere, and this node calls no other site."},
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
     "TOML file that says which clients may read, write and administer which buckets (docs/guide/security.md). All "
     "others are refused. The node takes changes of the file within seconds, and at once after SIGHUP. Empty: every "
     "client may do everything."},
    {"peer_dial",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.peer_dial_text; },
     {},
     "Where this node reaches other members, if not at their addresses in the initial cluster: NAME=HOST:PORT, "
     "separated by commas. For address translation, forwarded ports or proxies between the nodes; each node has its "
     "own."},
    {"site_dial",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.site_dial_text; },
     {},
     "Where this node reaches other sites, if not at the addresses that `henge site status` shows: SITE=HOST:PORT, "
     "separated by commas. As peer_dial."},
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
     "HOST:PORT where clients reach resp_listen, as SENTINEL and CLUSTER announce it. Empty: resp_listen or, if that "
     "means all interfaces, "
     "its port on the host where other clients reach this node."},
    {"resp_cluster_advertise",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.resp_cluster_advertise; },
     {},
     "The same for resp_cluster_listen."},
    {"resp_cluster_outside",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.resp_cluster_outside; },
     {},
     "HOST:PORT that is announced in place of resp_cluster_advertise to IPv4 clients which come from a gateway or from "
     "beyond this node's network, as through a published port or a NAT. Empty: all clients get the same."},
    {"resp_sentinel_advertise",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.resp_sentinel_advertise; },
     {},
     "As resp_advertise, for resp_sentinel_listen."},
    {"resp_sentinel_names",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.resp_sentinel_names; },
     {},
     "The service names that SENTINEL MASTERS lists, separated by commas. All lead to the same cluster."},
    {"resp_sentinel_public",
     ConfigKind::kChoice,
     [](NodeConfig& c) { return &c.resp_sentinel_public; },
     {.choices = "no|yes"},
     "yes: Sentinel's clients learn the nodes' addresses without a token, for those that have a password only for the "
     "master. Keys and the messages of applications still need one."},
    {"resp_standalone",
     ConfigKind::kChoice,
     [](NodeConfig& c) { return &c.resp_standalone; },
     {.choices = "no|yes"},
     "yes: resp_listen denies being a cluster and refuses CLUSTER, as a single Redis does. For clients that choose "
     "their mode by that, such as rueidis. Cluster clients must then connect to resp_cluster_listen."},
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
     "admin=HOST:PORT, pid=NUMBER and, with those ports, resp=HOST:PORT and site=HOST:PORT, a line each. The node "
     "holds a lock (flock) on it, which ends with the process."},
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
    {"tls.min_version",
     ConfigKind::kChoice,
     [](NodeConfig& c) { return &c.admits_tls12; },
     {.choices = "1.3|1.2"},
     "The oldest version of TLS that the Redis and Memcached ports admit. The other ports always need 1.3."},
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
    {"tls.site_cert",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.site_tls.certificate; },
     {},
     "As tls.cert, between sites. It must name this node's site. `henge pki issue --site` makes one."},
    {"tls.site_key",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.site_tls.key; },
     {},
     "PEM file with the key of tls.site_cert."},
    {"tls.site_ca",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.site_tls.authorities; },
     {},
     "PEM file with the authorities that sign the certificates of sites. They must sign nothing else."},
    {"s3.endpoint",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.s3.endpoint; },
     {},
     "The URL of the store for a backup_dir in S3. Empty: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, or else AWS itself."},
    {"s3.region",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.s3.region; },
     {},
     "Empty: AWS_REGION, or else the region that the bucket names."},
    {"s3.addressing",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.s3.addressing; },
     {},
     "Where a URL names the bucket: in its path or its host. auto: in the host only at AWS."},
    {"s3.credentials_file",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.s3.credentials_file; },
     {},
     "A file as ~/.aws/credentials. Empty: the keys come from the environment (docs/guide/backup.md)."},
    {"s3.ca",
     ConfigKind::kString,
     [](NodeConfig& c) { return &c.s3.ca_file; },
     {},
     "PEM file with the authorities of the store's certificate. Empty: AWS_CA_BUNDLE, or else those of the system."},
};

}  // namespace

std::span<const ConfigKey> ConfigSchema() {
  static const std::vector<ConfigKey> kAll = [] {
    std::vector<ConfigKey> all(std::begin(kSetupSchema), std::end(kSetupSchema));
    all.insert(all.end(), TuningSchema().begin(), TuningSchema().end());
    return all;
  }();
  return kAll;
}

const ConfigKey* FindConfigKey(std::string_view name) {
  for (const ConfigKey& key : ConfigSchema()) {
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
