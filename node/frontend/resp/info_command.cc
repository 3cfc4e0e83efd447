// The INFO command. It shows the fields of Redis that have a meaning in Henge, and a section of Henge's own.
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <climits>

#include "absl/strings/ascii.h"
#include "absl/strings/str_format.h"
#include "core/base/text.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/databases.h"
#include "node/frontend/resp/resp_session.h"
#include "node/shards/version.h"
#include "platform/os/process_usage.h"
#include "redis/arguments.h"

namespace henge {
namespace {

struct InfoPage {
  RespSession& session;
  const NodeFigures& node;
  const SiteReport& sites;        // empty unless the client asked for the section on sites
  const SlotMap* slots;           // null unless the client wants the keys of this node's slots
  const ClusterSummary& members;  // empty if no wanted section covers the cluster
  const CommandWords& words;
  PortContext& port = session.port();
  const RingPtr ring = port.node.ring();
  const PortStats::Report stats = port.stats.Read();
  std::string text = {};

  void Add(const absl::AlphaNum& name, const absl::AlphaNum& value) {
    absl::StrAppend(&text, name, ":", value, "\r\n");
  }
  uint64_t OfAllMembers(uint64_t MemberSummary::*figure, uint64_t of_node) const {
    if (members.empty() || session.at_cluster_port()) return of_node;
    uint64_t sum = 0;
    for (const auto& [member, summary] : members) sum += summary.*figure;
    return sum;
  }
  // Sums a figure over the caches in which the client has a role.
  uint64_t OfCaches(std::string_view figure) const {
    const BucketSight sight = session.Sight();
    uint64_t sum = 0;
    for (const FigureList::Reading& reading : node.figures.readings()) {
      if (reading.info.name == figure && sight.Shows(reading.info.label.value)) sum += reading.values[0];
    }
    return sum;
  }
  uint64_t Counted(Counter RespFigures::*counter) const {
    return stats.now.figures.*counter - stats.at_reset.figures.*counter;
  }
};

void InfoOfServer(InfoPage& page) {
  const Duration uptime = page.port.clock.Now() - page.port.started_at;
  page.Add("redis_version", kRedisVersion);
  page.Add("server_name", "henge");
  page.Add("henge_version", kHengeVersion);
  const bool is_cluster = IsClusterMode(page.session);
  page.Add("redis_mode", is_cluster ? "cluster" : "standalone");
  const bool asks_for_mode = page.words.size() == 2 && IsWord(page.words[1], "server");
  if (asks_for_mode) page.session.state().was_told_standalone = !is_cluster;
  page.Add("os", "Linux");
  page.Add("arch_bits", sizeof(void*) * CHAR_BIT);
  page.Add("process_id", getpid());
  page.Add("run_id", page.port.options.run_id);
  page.Add("tcp_port", AnnouncedPort(page.session));
  page.Add("uptime_in_seconds", uptime / std::chrono::seconds(1));
  page.Add("uptime_in_days", uptime / std::chrono::days(1));
}

void InfoOfClients(InfoPage& page) {
  const RespFigures& own = page.stats.now.figures;
  page.Add("connected_clients", page.OfAllMembers(&MemberSummary::clients, own.connections));
  page.Add("maxclients", page.OfAllMembers(&MemberSummary::clients_max, page.port.options.connections_max));
  page.Add("blocked_clients", page.OfAllMembers(&MemberSummary::blocked_clients, own.blocked));
  page.Add("tracking_clients",
           page.OfAllMembers(&MemberSummary::tracking_clients, page.node.figures.Of("henge_tracking_clients")));
  page.Add("pubsub_clients",
           page.OfAllMembers(&MemberSummary::subscribed_clients, page.port.node.channels().figures().subscribers));
}

// Adds the field `name` in bytes, and the field `name`_human with a unit.
void AddMemory(InfoPage& page, const char* name, uint64_t bytes) {
  constexpr double kUnitFactor = 1024;
  page.Add(name, bytes);
  std::string text = absl::StrCat(bytes, "B");
  auto value = static_cast<double>(bytes);
  for (const char* unit = "KMGT"; *unit != '\0' && value >= kUnitFactor; ++unit) {
    value /= kUnitFactor;
    text = absl::StrFormat("%.2f%c", value, *unit);
  }
  page.Add(absl::StrCat(name, "_human"), text);
}

void InfoOfMemory(InfoPage& page) {
  const ProcessUsage usage = ReadProcessUsage();
  const uint64_t peak = std::max<uint64_t>(usage.peak_resident_bytes, 1);
  AddMemory(page, "used_memory", usage.resident_bytes);
  AddMemory(page, "used_memory_rss", usage.resident_bytes);
  AddMemory(page, "used_memory_peak", peak);
  page.Add("used_memory_peak_perc",
           absl::StrFormat("%.2f%%", 100 * static_cast<double>(usage.resident_bytes) / static_cast<double>(peak)));
  AddMemory(page, "total_system_memory", usage.machine_bytes);
  page.Add("mem_fragmentation_ratio", "1.00");  // Redis defines it as used_memory_rss / used_memory.
  page.Add("used_memory_scripts", page.port.scripts.bytes());
  page.Add("number_of_cached_scripts", page.port.scripts.count());
  page.Add("used_memory_caches", page.OfCaches("henge_cache_bytes"));
  AddMemory(page, "maxmemory", page.session.SelectedCache().bytes_max);
  page.Add("maxmemory_policy", NameOf(page.session.SelectedCache().eviction));
}

// Reports the store's write-ahead log as the append-only file. No change ever waits for a snapshot, so the last save is
// always the current time, as in LASTSAVE.
void InfoOfPersistence(InfoPage& page) {
  const char* const status = page.node.store_health.ok() ? "ok" : "err";
  page.Add("loading", 0);
  page.Add("async_loading", 0);
  page.Add("rdb_changes_since_last_save", 0);
  page.Add("rdb_bgsave_in_progress", 0);
  page.Add("rdb_last_save_time", page.port.clock.WallNow().time_since_epoch() / std::chrono::seconds(1));
  page.Add("rdb_last_bgsave_status", status);
  page.Add("rdb_last_bgsave_time_sec", -1);
  page.Add("rdb_current_bgsave_time_sec", -1);
  page.Add("rdb_saves", 0);
  page.Add("aof_enabled", 1);
  page.Add("aof_rewrite_in_progress", 0);
  page.Add("aof_rewrite_scheduled", 0);
  page.Add("aof_last_rewrite_time_sec", -1);
  page.Add("aof_current_rewrite_time_sec", -1);
  page.Add("aof_last_bgrewrite_status", status);
  page.Add("aof_last_write_status", status);
}

void InfoOfStats(InfoPage& page) {
  const ChannelFigures& channels = page.port.node.channels().figures();
  page.Add("total_connections_received", page.Counted(&RespFigures::accepted));
  page.Add("total_commands_processed", page.Counted(&RespFigures::commands));
  const PortRates rates = page.port.stats.Rates(page.port.clock.Now());
  page.Add("instantaneous_ops_per_sec", static_cast<uint64_t>(rates.commands));
  page.Add("instantaneous_input_kbps", absl::StrFormat("%.2f", rates.received_bytes / (1 << 10)));
  page.Add("instantaneous_output_kbps", absl::StrFormat("%.2f", rates.sent_bytes / (1 << 10)));
  page.Add("rejected_connections", page.node.figures.Of("henge_connections_refused_total"));
  page.Add("total_net_input_bytes", page.Counted(&RespFigures::received));
  page.Add("total_net_output_bytes", page.Counted(&RespFigures::sent));
  page.Add("total_error_replies", page.Counted(&RespFigures::errors));
  page.Add("keyspace_hits", page.OfCaches("henge_cache_hits_total"));
  page.Add("keyspace_misses", page.OfCaches("henge_cache_misses_total"));
  page.Add("expired_keys", page.OfCaches("henge_cache_expired_total"));
  page.Add("evicted_keys", page.OfCaches("henge_cache_evictions_total"));
  page.Add("tracking_total_keys", page.node.figures.Of("henge_tracking_keys"));
  page.Add("evicted_clients", page.Counted(&RespFigures::evicted));
  const bool of_node = page.session.at_cluster_port();
  const SubscriberCountsPtr all = page.port.node.channels().directory().latest();
  page.Add("pubsub_channels", of_node ? uint64_t{channels.channels} : all->names(ChannelKind::kPlain));
  page.Add("pubsubshard_channels", all->names(ChannelKind::kSharded));
  page.Add("pubsub_patterns", of_node ? uint64_t{channels.patterns} : all->names(ChannelKind::kPattern));
}

void InfoOfReplication(InfoPage& page) {
  const std::optional<HostPort> master = ShownMaster(page.session, page.words);
  page.session.state().has_seen_role = true;
  page.Add("role", master.has_value() ? "slave" : "master");
  if (master.has_value()) {
    page.Add("master_host", master->host);
    page.Add("master_port", master->port);
    page.Add("master_link_status", "up");
    page.Add("slave_read_only", 0);
  }
  page.Add("connected_slaves", 0);
}

void InfoOfCpu(InfoPage& page) {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  page.Add("used_cpu_sys", absl::StrFormat("%d.%06d", usage.ru_stime.tv_sec, usage.ru_stime.tv_usec));
  page.Add("used_cpu_user", absl::StrFormat("%d.%06d", usage.ru_utime.tv_sec, usage.ru_utime.tv_usec));
}

void InfoOfCommands(InfoPage& page) {
  for (const KnownCommand& command : page.port.table.all()) {
    const auto counted = [&](FigureCell CommandTally::*cell) {
      return (page.stats.now.commands[command.index].*cell).Get() -
             (page.stats.at_reset.commands[command.index].*cell).Get();
    };
    const uint64_t calls = counted(&CommandTally::calls);
    const uint64_t rejected = counted(&CommandTally::rejected);
    const uint64_t time = counted(&CommandTally::microseconds);
    if (calls + rejected == 0) continue;
    page.Add(absl::StrCat("cmdstat_", AbslText(command.spec.name)),
             absl::StrFormat("calls=%d,usec=%d,usec_per_call=%.2f,rejected_calls=%d,failed_calls=%d", calls, time,
                             static_cast<double>(time) / static_cast<double>(std::max<uint64_t>(calls, 1)), rejected,
                             counted(&CommandTally::failed)));
  }
}

void InfoOfErrors(InfoPage& page) {
  for (const auto& [code, count] : page.stats.errors) {
    page.Add(absl::StrCat("errorstat_", code), absl::StrCat("count=", count));
  }
}

void InfoOfCluster(InfoPage& page) { page.Add("cluster_enabled", IsClusterMode(page.session) ? 1 : 0); }

void InfoOfHenge(InfoPage& page) {
  const ClusterState& state = page.ring->state();
  page.Add("henge_node", state.NameOf(page.port.node.self()));
  page.Add("henge_serving", page.node.service.ok() ? 1 : 0);
  page.Add("henge_members", state.members.size());
  page.Add("henge_members_alive", std::ranges::count_if(state.members, [&page](const Member& member) {
             return page.node.liveness->Of(member.id) == Liveness::kAlive;
           }));
  page.Add("henge_replies_not_exclusive", page.Counted(&RespFigures::not_exclusive));
}

// Reports the other sites as this node sees them, without asking other members.
void InfoOfSites(InfoPage& page) {
  const SiteReport& report = page.sites;
  std::vector<SiteStatus> others = report.sites;
  std::erase_if(others, [](const SiteStatus& site) { return site.is_self || site.state == "removed"; });
  page.Add("site_name", report.self);
  page.Add("other_sites", others.size());
  page.Add("connected_sites", std::ranges::count(others, true, &SiteStatus::connected));
  page.Add("site_journal_bytes", report.journal_bytes);
  for (size_t i = 0; i < others.size(); ++i) {
    const SiteStatus& site = others[i];
    page.Add(absl::StrCat("site", i),
             absl::StrFormat("name=%s,state=%s,connected=%d,paused=%d,lag_ms=%d,recovery_point_ms=%d,round_trip_us=%d,"
                             "journal_entries=%d,marked_segments=%d",
                             site.name, site.state, site.connected, site.paused, site.lag_ms, site.recovery_point_ms,
                             site.round_trip_us, site.journal_entries, site.marked_segments));
  }
  for (const SharedBucketStatus& shared : report.buckets) {
    const Bucket* const bucket = page.ring->state().FindBucket(shared.name);
    if (bucket == nullptr || !bucket->redis_db.has_value() || !page.session.MayRead(*bucket->redis_db)) continue;
    page.Add(absl::StrCat("shared_db", *bucket->redis_db),
             absl::StrFormat("home=%s,writers=%s,loading=%d", shared.home,
                             shared.writers == ShareWriters::kHome ? "home" : "all", shared.loading));
  }
}

// Estimates the number of keys in this node's slots, or returns nullopt if the estimate is 0. It uses the counts of all
// members, because this node may answer for slots of which it has no copy.
std::optional<uint64_t> KeysOfOwnSlots(const InfoPage& page, const Bucket& bucket) {
  const SlotShare& share = page.slots->ShareFor(page.session.state().base_library());
  const uint64_t live = share.PartOf(KeysOfDatabase(page.members, *page.ring, bucket).value_or(0));
  if (live == 0) return std::nullopt;
  return live;
}

void InfoOfKeyspace(InfoPage& page) {
  for (int number = 0; number < kRedisDatabases; ++number) {
    const Bucket* bucket = FindDatabase(page.ring->state(), number);
    if (bucket == nullptr || !page.session.MayRead(number)) continue;
    const std::optional<uint64_t> live =
        page.slots != nullptr ? KeysOfOwnSlots(page, *bucket) : KeysOfDatabase(page.members, *page.ring, *bucket);
    if (!live.has_value()) continue;
    const ExpiringKeys expiring = ExpiringKeysOfDatabase(page.members, bucket->id, *live);
    page.Add(absl::StrCat("db", number),
             absl::StrCat("keys=", *live, ",expires=", expiring.count, ",avg_ttl=", expiring.average_ttl_ms));
  }
}

struct InfoSection {
  const char* title;
  void (*write)(InfoPage&);
  bool by_default = true;
};

constexpr InfoSection kInfoOfSites = {"Sites", InfoOfSites, false};
constexpr InfoSection kInfoOfClients = {"Clients", InfoOfClients};
constexpr InfoSection kInfoOfKeyspace = {"Keyspace", InfoOfKeyspace};
constexpr InfoSection kInfoSections[] = {
    {"Server", InfoOfServer},
    kInfoOfClients,
    {"Memory", InfoOfMemory},
    {"Persistence", InfoOfPersistence},
    {"Stats", InfoOfStats},
    {"Replication", InfoOfReplication},
    {"CPU", InfoOfCpu},
    {"Commandstats", InfoOfCommands, false},
    {"Errorstats", InfoOfErrors},
    {"Cluster", InfoOfCluster},
    {"Henge", InfoOfHenge},
    kInfoOfSites,
    kInfoOfKeyspace,
};

bool IsAskedFor(const InfoSection& section, const CommandWords& words) {
  return AsksForInfoSection(words, absl::AsciiStrToLower(section.title), section.by_default);
}

// One call of INFO, with the data collected for it so far.
struct InfoCall {
  CommandWords words;
  SlotMapPtr slots;
  SiteReport sites = {};
  ClusterSummary members = {};
};

void CollectInfoOfNode(RespSession& session, InfoCall call) {
  auto write = [call = std::move(call)](RespSession& caller, const NodeFigures& figures) {
    InfoPage page{caller, figures, call.sites, call.slots.get(), call.members, call.words};
    for (const InfoSection& section : kInfoSections) {
      if (!IsAskedFor(section, call.words)) continue;
      absl::StrAppend(&page.text, page.text.empty() ? "" : "\r\n", "# ", section.title, "\r\n");
      section.write(page);
    }
    caller.reply().Verbatim(page.text);
  };
  session.port().node.CollectFigures(session.Await<NodeFigures>(std::move(write)));
}

void CollectInfoOfMembers(RespSession& session, InfoCall call) {
  const bool is_wanted = IsAskedFor(kInfoOfClients, call.words) || IsAskedFor(kInfoOfKeyspace, call.words);
  if (!is_wanted) return CollectInfoOfNode(session, std::move(call));
  auto then = [call = std::move(call)](RespSession& caller, ClusterSummary members) mutable {
    call.members = std::move(members);
    CollectInfoOfNode(caller, std::move(call));
  };
  session.port().WithChannels([done = session.Await<ClusterSummary>(std::move(then))](ChannelHub& hub) mutable {
    hub.questions().Summarize(std::move(done));
  });
}

void CollectInfo(RespSession& session, CommandWords words, SlotMapPtr slots) {
  InfoCall call{std::move(words), std::move(slots)};
  if (!IsAskedFor(kInfoOfSites, call.words)) return CollectInfoOfMembers(session, std::move(call));
  auto then = [call = std::move(call)](RespSession& caller, SiteReport sites) mutable {
    call.sites = std::move(sites);
    CollectInfoOfMembers(caller, std::move(call));
  };
  session.port().node.LookAtSites(session.Await<SiteReport>(std::move(then)));
}

// Answers INFO without waiting long for an unresponsive member, because health checks and connecting clients send it.
void AnswerInfo(RespSession& session, CommandWords& words) {
  // A client that asks for the keyspace section may add up all nodes' counts, so that section needs a fresh slot map.
  const bool counts_keys = std::ranges::any_of(words, [](const std::string& word) { return IsWord(word, "keyspace"); });
  const SlotMapPtr slots = session.at_cluster_port() && !counts_keys ? session.port().slots.Last() : nullptr;
  if (!session.at_cluster_port() || slots != nullptr) return CollectInfo(session, std::move(words), slots);
  AwaitSlotMap(session, [words = std::move(words)](RespSession& caller, const SlotMapPtr& map, bool) mutable {
    CollectInfo(caller, std::move(words), map);
  });
}

constexpr PortCommand kInfoRows[] = {
    {{"info",
      -1,
      "loading",
      {},
      Role::kNone,
      "[section ...]",
      "The cluster's keys and clients, and this node's counters."},
     AnswerInfo},
};

}  // namespace

bool AsksForInfoSection(const CommandWords& words, std::string_view name, bool by_default) {
  if (words.size() == 1) return by_default;
  return std::any_of(words.begin() + 1, words.end(), [&](const std::string& word) {
    return IsWord(word, name) || IsWord(word, "all") || IsWord(word, "everything") ||
           (by_default && IsWord(word, "default"));
  });
}

std::span<const PortCommand> InfoPortCommands() { return kInfoRows; }

}  // namespace henge
