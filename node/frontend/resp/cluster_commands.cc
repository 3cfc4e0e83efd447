// The CLUSTER commands, and the cluster port's handling of commands about all keys, such as SCAN (slot_map.h).
#include <algorithm>
#include <map>

#include "core/base/check.h"
#include "core/model/messages/resp_value.h"
#include "core/model/ring/databases.h"
#include "core/model/ring/slot.h"
#include "node/frontend/resp/resp_session.h"
#include "platform/net/host_port.h"
#include "platform/net/neighbours.h"
#include "redis/arguments.h"

namespace henge {
namespace {

struct SlotMaster {
  std::string id;
  std::string host;
  int64_t port = 0;
  const SlotMap::Ranges& ranges;
  bool is_self = false;
};

// A slot map with the addresses that one particular client should use.
struct ShownSlots {
  std::vector<SlotMaster> masters = {};
  uint64_t epoch = 0;
  bool serves = true;
};

ShownSlots ShowSlots(RespSession& session, const SlotMap& map, bool serves) {
  const bool outside =
      std::ranges::any_of(map.addresses, [](const auto& one) { return !one.second.outside.empty(); }) &&
      !ComesFromNeighbour(session.facts().descriptor);
  ShownSlots shown{.epoch = map.ring->version().value(), .serves = serves};
  for (const auto& [member, ranges] : map.masters) {
    const RespEndpoint& endpoint = map.addresses.at(member);
    std::string address = map.has_cluster_ports ? endpoint.cluster : endpoint.plain;
    if (outside && !endpoint.outside.empty()) address = endpoint.outside;
    const HostPort parts = SplitHostPort(address);
    shown.masters.push_back({ClusterNodeId(map.ring->state(), member), parts.host,
                             ParseRedisInteger(parts.port).value_or(0), ranges, member == session.port().node.self()});
  }
  return shown;
}

void WriteClusterSlots(ReplyWriter& out, const ShownSlots& map) {
  std::map<std::pair<int, int>, const SlotMaster*> ranges;
  for (const SlotMaster& master : map.masters) {
    for (const auto& range : master.ranges) ranges.emplace(range, &master);
  }
  out.Array(ranges.size());
  for (const auto& [range, master] : ranges) {
    out.Array(3);
    out.Integer(range.first);
    out.Integer(range.second);
    out.Array(4);
    out.Bulk(master->host);
    out.Integer(master->port);
    out.Bulk(master->id);
    out.Map(0);
  }
}

void WriteClusterShards(ReplyWriter& out, const ShownSlots& map) {
  out.Array(map.masters.size());
  for (const SlotMaster& master : map.masters) {
    out.Map(2);
    out.Bulk("slots");
    out.Array(2 * master.ranges.size());
    for (const auto& [first, last] : master.ranges) {
      out.Integer(first);
      out.Integer(last);
    }
    out.Bulk("nodes");
    out.Array(1);
    out.Map(7);
    for (const char* text : {"id", master.id.c_str(), "port"}) out.Bulk(text);
    out.Integer(master.port);
    const char* host = master.host.c_str();
    for (const char* text : {"ip", host, "endpoint", host, "role", "master", "replication-offset"}) out.Bulk(text);
    out.Integer(0);
    for (const char* text : {"health", "online"}) out.Bulk(text);
  }
}

void WriteClusterNodes(ReplyWriter& out, const ShownSlots& map) {
  std::string text;
  for (const SlotMaster& master : map.masters) {
    absl::StrAppend(&text, master.id, " ", master.host, ":", master.port, "@0 ", master.is_self ? "myself," : "",
                    "master - 0 0 ", map.epoch, " connected");
    for (const auto& [first, last] : master.ranges) {
      absl::StrAppend(&text, " ", first, first == last ? "" : absl::StrCat("-", last));
    }
    text += '\n';
  }
  out.Verbatim(text);
}

void WriteClusterInfo(ReplyWriter& out, const ShownSlots& map) {
  const auto with_slots = std::ranges::count_if(map.masters, [](const SlotMaster& one) { return !one.ranges.empty(); });
  const int served = map.serves ? kPartitionCount : 0;
  out.Verbatim(absl::StrCat("cluster_state:", map.serves ? "ok" : "fail",
                            "\r\ncluster_slots_assigned:", kPartitionCount, "\r\ncluster_slots_ok:", served,
                            "\r\ncluster_slots_pfail:0\r\ncluster_slots_fail:", kPartitionCount - served,
                            "\r\ncluster_known_nodes:", map.masters.size(), "\r\ncluster_size:", with_slots,
                            "\r\ncluster_current_epoch:", map.epoch, "\r\ncluster_my_epoch:", map.epoch, "\r\n"));
}

MapReader ReaderOfMap(RespSession& session) {
  const int own_connections = session.at_cluster_port() && session.state().scanned == nullptr ? 1 : 0;
  const ClientState& state = session.state();
  // A named connection also counts as a library's. Older releases of ioredis and Lettuce send no library name, but do
  // name the connection on which they fetch slot maps.
  return {.library = state.base_library(),
          .is_library = !state.library.empty() || !state.name.empty(),
          .forgets = state.name.find("-cluster(refresher)") != std::string::npos,
          .is_alone = session.port().slots.connections() == own_connections};
}

template <void (*kWrite)(ReplyWriter&, const ShownSlots&)>
void AnswerFromSlotMap(RespSession& session, CommandWords&) {
  const auto answer = [](RespSession& caller, const SlotMapPtr& map, bool serves) {
    // Count the slot maps that name several plain (non-cluster) ports. Each such port lists all keys, so a client that
    // scans every node would see duplicates. A map with a single plain port is harmless.
    if (!map->has_cluster_ports && map->masters.size() > 1) ++caller.tally().figures.plain_slot_maps;
    ReplyWriter out = caller.reply();
    kWrite(out, ShowSlots(caller, *map, serves));
  };
  AwaitSlotMap(session, answer, ReaderOfMap(session));
}

// Answers CLUSTER NODES, but refuses it if the client was told that this node is standalone and there is no cluster
// port. Such a client would treat the listed nodes as copies of one Redis. It would send its commands to them in turn,
// and so lose their order. Listing cluster ports is safe, because they report cluster mode.
void AnswerClusterNodes(RespSession& session, CommandWords& words) {
  const bool has_cluster_port = !session.port().options.endpoint.cluster.empty();
  if (has_cluster_port || !session.state().was_told_standalone) {
    return AnswerFromSlotMap<WriteClusterNodes>(session, words);
  }
  session.reply().Error(
      "ERR This instance has cluster support disabled for a connection that INFO SERVER has told it is standalone: use "
      "another connection, or give the nodes resp_cluster_listen");
}

void AnswerClusterInfo(RespSession& session, CommandWords&) {
  AwaitSlotMap(session, [](RespSession& caller, const SlotMapPtr& map, bool serves) {
    ReplyWriter out = caller.reply();
    WriteClusterInfo(out, ShowSlots(caller, *map, serves));
  });
}

// Adds the slot of the pattern's hash tag to `share`, if a slot map has ever assigned that slot to this node. Some
// clients send KEYS or SCAN with such a pattern only to the node that their own, possibly old, map names for the tag.
void AddSlotOfTag(const SlotMap& map, std::string_view pattern, SlotShare* share) {
  const size_t slot = PartitionOf(pattern).value();
  if (HashTag(pattern) != pattern && map.ever[slot]) share->slots.set(slot);
}

// Returns the slots that this node covers when it runs a command about all keys, such as KEYS, SCAN or FLUSHDB.
std::shared_ptr<const SlotShare> ChooseShare(RespSession& session, const SlotMap& map, const CommandWords& words) {
  const std::string_view name = session.command()->spec.name;
  auto share = std::make_shared<SlotShare>(map.ShareFor(session.state().base_library()));
  // Flushes and RANDOMKEY cover every slot that this node has had, because an overlap with other nodes is harmless.
  if (name.starts_with("flush") || name == "randomkey") share->slots = map.ever;
  if (name == "keys") AddSlotOfTag(map, words[1], share.get());
  if (name != "scan") return share;
  // A node that has lost all its slots still scans them, because the client may already have scanned the node to which
  // they moved.
  if (map.masters.at(session.port().node.self()).empty()) share->slots = map.ever;
  std::shared_ptr<const SlotShare>& begun = session.state().scanned;
  if (words[1] == "0") begun = std::make_shared<const SlotShare>(*share);
  if (begun != nullptr) share->slots |= begun->slots;
  const absl::StatusOr<ScanArguments> asked = ParseScanArguments(words);
  if (asked.ok()) AddSlotOfTag(map, asked->pattern, share.get());
  return share;
}

// Also answers CLUSTER MYSHARDID, because each node appears as a Redis shard of its own.
void AnswerClusterMyId(RespSession& session, CommandWords&) {
  const Node& node = session.port().node;
  session.reply().Bulk(ClusterNodeId(node.ring()->state(), node.self()));
}

void AnswerClusterKeySlot(RespSession& session, CommandWords& words) {
  session.reply().Integer(PartitionOf(words[2]).value());
}

// Answers CLUSTER REPLICAS with an empty list, and CLUSTER COUNT-FAILURE-REPORTS (kCounts) with 0.
template <bool kCounts>
void AnswerAboutClusterNode(RespSession& session, CommandWords& words) {
  const RingPtr ring = session.port().node.ring();
  const auto is_named = [&](const Member& member) { return ClusterNodeId(ring->state(), member.id) == words[2]; };
  ReplyWriter out = session.reply();
  if (std::ranges::none_of(ring->state().members, is_named)) {
    return out.Error(absl::StrCat("ERR Unknown node ", Echoed(words[2])));
  }
  if (kCounts) return out.Integer(0);
  out.Array(0);
}

void AnswerClusterLinks(RespSession& session, CommandWords&) { session.reply().Array(0); }

void AnswerClusterBumpEpoch(RespSession& session, CommandWords&) {
  session.reply().Simple(absl::StrCat("STILL ", session.port().node.ring()->version().value()));
}

void RefuseClusterChange(RespSession& session, CommandWords&) {
  session.reply().Error(
      "ERR Henge places its slots and replaces failed nodes itself: use 'henge cluster' to change that");
}

// Replies with up to `most` keys of `slot`, or with the number of its keys if `most` is nullopt.
void AskForKeysOfSlot(RespSession& session, int64_t slot, std::optional<int64_t> most) {
  HENGE_CHECK(slot >= 0 && slot < kPartitionCount);
  auto share = std::make_shared<SlotShare>();
  share->slots.set(static_cast<size_t>(slot));
  CommandRequest request{.database = session.state().database, .commands = {{"keys", "*"}}, .slots = std::move(share)};
  session.AwaitReply(std::move(request), [most](RespSession& caller, CommandReply reply) {
    ReplyWriter out = caller.reply();
    absl::StatusOr<RespValue> keys = ParseRespValue(reply.replies.front());
    if (!keys.ok() || keys->kind != RespValue::Kind::kArray) return out.Raw(reply.replies.front());
    if (!most.has_value()) return out.Integer(std::ssize(keys->elements));
    keys->elements.resize(std::min<size_t>(keys->elements.size(), *most));
    out.Array(keys->elements.size());
    for (const RespValue& key : keys->elements) out.Bulk(key.text);
  });
}

void AnswerCountKeysInSlot(RespSession& session, CommandWords& words) {
  const std::optional<int64_t> slot = ParseRedisInteger(words[2]);
  if (!slot.has_value()) return session.reply().Error(kNotAnInteger);
  if (*slot < 0 || *slot >= kPartitionCount) return session.reply().Error("ERR Invalid slot");
  AskForKeysOfSlot(session, *slot, std::nullopt);
}

void AnswerGetKeysInSlot(RespSession& session, CommandWords& words) {
  const std::optional<int64_t> slot = ParseRedisInteger(words[2]);
  const std::optional<int64_t> most = ParseRedisInteger(words[3]);
  if (!slot.has_value() || !most.has_value()) return session.reply().Error(kNotAnInteger);
  if (*slot < 0 || *slot >= kPartitionCount || *most < 0) {
    return session.reply().Error("ERR Invalid slot or number of keys");
  }
  AskForKeysOfSlot(session, *slot, most);
}

void AnswerWithoutEffect(RespSession& session, CommandWords&) { session.reply().Ok(); }

constexpr PortCommand ClusterChangeRow(std::string_view name, int arity) {
  return {{name, arity, "admin", {}, Role::kAdmin, "...", "Refused: `henge cluster` changes the members."},
          RefuseClusterChange};
}

// clang-format off
constexpr PortCommand kClusterRows[] = {
    {{"cluster", -2, "", {}, Role::kNone, "", "The ring, for clients of Redis Cluster."}},
    {{"cluster|slots", 2, "", {}, Role::kNone, "", "The best node for each range of hash slots."},
     AnswerFromSlotMap<WriteClusterSlots>},
    {{"cluster|shards", 2, "", {}, Role::kNone, "", "The nodes in reach, each with its hash slots."},
     AnswerFromSlotMap<WriteClusterShards>},
    {{"cluster|nodes", 2, "", {}, Role::kNone, "", "A line for each node in reach, with its hash slots."},
     AnswerClusterNodes},
    {{"cluster|info", 2, "loading", {}, Role::kNone, "", "Counts the nodes in reach, and says if a key can be served."},
     AnswerClusterInfo},
    {{"cluster|myid", 2, "loading", {}, Role::kNone, "", "The id of this node in CLUSTER NODES."}, AnswerClusterMyId},
    {{"cluster|keyslot", 3, "loading", {}, Role::kNone, "key",
      "The hash slot of a key, which decides its tablet in a spread bucket."}, AnswerClusterKeySlot},
    {{"cluster|myshardid", 2, "loading", {}, Role::kNone, "", "The same as CLUSTER MYID."}, AnswerClusterMyId},
    {{"cluster|countkeysinslot", 3, "", {}, Role::kRead, "slot", "Counts the keys of a hash slot."},
     AnswerCountKeysInSlot},
    {{"cluster|getkeysinslot", 4, "", {}, Role::kRead, "slot count", "Some keys of a hash slot."}, AnswerGetKeysInSlot},
    {{"cluster|replicas", 3, "loading", {}, Role::kNone, "id", "Empty: all nodes are masters."},
     AnswerAboutClusterNode<false>},
    {{"cluster|slaves", 3, "loading", {}, Role::kNone, "id", "The same as CLUSTER REPLICAS."},
     AnswerAboutClusterNode<false>},
    {{"cluster|count-failure-reports", 3, "loading", {}, Role::kNone, "id", "0: a node out of reach is not listed."},
     AnswerAboutClusterNode<true>},
    {{"cluster|links", 2, "loading", {}, Role::kNone, "", "Empty: there is no cluster bus."}, AnswerClusterLinks},
    {{"cluster|bumpepoch", 2, "admin loading", {}, Role::kAdmin, "", "Returns the epoch, which stays."},
     AnswerClusterBumpEpoch},
    {{"cluster|saveconfig", 2, "admin loading", {}, Role::kAdmin, "", "Changes nothing: the ring is always on disk."},
     AnswerWithoutEffect},
    ClusterChangeRow("cluster|addslots", -3),
    ClusterChangeRow("cluster|addslotsrange", -4),
    ClusterChangeRow("cluster|delslots", -3),
    ClusterChangeRow("cluster|delslotsrange", -4),
    ClusterChangeRow("cluster|failover", -2),
    ClusterChangeRow("cluster|flushslots", 2),
    ClusterChangeRow("cluster|forget", 3),
    ClusterChangeRow("cluster|meet", -4),
    ClusterChangeRow("cluster|replicate", 3),
    ClusterChangeRow("cluster|reset", -2),
    ClusterChangeRow("cluster|set-config-epoch", 3),
    ClusterChangeRow("cluster|setslot", -4),
    HelpRow("cluster|help"),
    {{"asking", 1, "loading fast", {}, Role::kNone, "", "Changes nothing, since any node serves any key."},
     AnswerWithoutEffect},
    {{"readonly", 1, "loading fast", {}, Role::kNone, "", "Changes nothing, since any node serves any key."},
     AnswerWithoutEffect},
    {{"readwrite", 1, "loading fast", {}, Role::kNone, "", "Changes nothing, since any node serves any key."},
     AnswerWithoutEffect},
};
// clang-format on

}  // namespace

bool IsClusterMode(RespSession& session) {
  if (session.at_cluster_port()) return true;
  if (session.port().options.standalone) return false;
  const RingPtr ring = session.port().node.ring();
  const Bucket* first = FindDatabase(ring->state(), 0);
  return first != nullptr && !first->tablets.is_together();
}

std::string AnnouncedPort(RespSession& session) {
  const RespEndpoint& endpoint = session.port().options.endpoint;
  return SplitHostPort(session.at_cluster_port() ? endpoint.cluster : endpoint.plain).port;
}

void AwaitSlotMap(RespSession& session, SlotMapStep then, std::optional<MapReader> reader) {
  auto done = session.Await<SlotMapPtr, bool>(std::move(then));
  auto found = [&service = session.port().service, done = std::move(done)](SlotMapPtr map) mutable {
    done(std::move(map), service.Check().ok());
  };
  session.port().slots.Find(std::move(found), std::move(reader));
}

void AnswerForOwnSlots(RespSession& session, CommandWords& words) {
  // The later pages of a scan follow closely, so they reuse a recent map and don't ask the members again.
  const bool goes_on = session.command()->spec.name == "scan" && words[1] != "0";
  auto ask = [words = std::move(words)](RespSession& caller, const SlotMapPtr& map, bool /*serves*/) mutable {
    CommandRequest request{.database = caller.state().database, .slots = ChooseShare(caller, *map, words)};
    request.commands.push_back(std::move(words));
    caller.AwaitReply(std::move(request), PassReplyOn);
  };
  const SlotMapPtr recent = goes_on ? session.port().slots.Recent() : nullptr;
  if (recent != nullptr) return ask(session, recent, /*serves=*/true);
  AwaitSlotMap(session, std::move(ask));
}

std::span<const PortCommand> ClusterPortCommands() { return kClusterRows; }

}  // namespace henge
