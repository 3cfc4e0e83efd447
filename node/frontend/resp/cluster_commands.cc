// CLUSTER: the ring as clients of Redis Cluster read it.
//
// A partition is a hash slot, and each member whose Redis port answers is a master. The map only saves a hop: any node
// serves any key, so none ever says MOVED.
#include <algorithm>
#include <map>

#include "commands/arguments.h"
#include "core/model/ring/databases.h"
#include "core/model/ring/slot.h"
#include "node/frontend/resp/resp_session.h"
#include "platform/net/host_port.h"

namespace henge {
namespace {

struct SlotMaster {
  std::string id;
  std::string host;
  int64_t port = 0;
  std::vector<std::pair<int, int>> ranges = {};  // the first and the last slot of each
};

struct SlotMap {
  std::map<MemberId, SlotMaster> masters;  // never empty
  MemberId self;
  uint64_t epoch = 0;
  bool serves = true;
};

// 40 hex digits. Tools shorten it, so the member comes first.
std::string ClusterNodeId(const ClusterState& state, MemberId member) {
  return absl::StrCat(absl::Hex(member.value(), absl::kZeroPad8), std::string(16, '0'),
                      absl::Hex(state.origin().value(), absl::kZeroPad16));
}

// A slot goes to its first owner in reach, which is usually its sequencer.
SlotMap MakeSlotMap(const Ring& ring, MemberId self, const RespAddresses& addresses) {
  SlotMap map{{}, self, ring.version().value()};
  for (const auto& [member, address] : addresses) {
    const HostPort parts = SplitHostPort(address);
    map.masters[member] = {ClusterNodeId(ring.state(), member), parts.host, ParseRedisInteger(parts.port).value_or(0)};
  }
  for (int slot = 0; slot < kPartitionCount; ++slot) {
    const std::span<const MemberId> owners = ring.Owners(PartitionId(static_cast<uint16_t>(slot)));
    const auto owner = std::ranges::find_if(owners, [&](MemberId member) { return addresses.contains(member); });
    auto& ranges = map.masters.at(owner == owners.end() ? addresses.begin()->first : *owner).ranges;
    if (ranges.empty() || ranges.back().second != slot - 1) ranges.emplace_back(slot, slot);
    ranges.back().second = slot;
  }
  return map;
}

void WriteClusterSlots(ReplyWriter& out, const SlotMap& map) {
  std::map<std::pair<int, int>, const SlotMaster*> ranges;
  for (const auto& [member, master] : map.masters) {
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

void WriteClusterShards(ReplyWriter& out, const SlotMap& map) {
  out.Array(map.masters.size());
  for (const auto& [member, master] : map.masters) {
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

void WriteClusterNodes(ReplyWriter& out, const SlotMap& map) {
  std::string text;
  for (const auto& [member, master] : map.masters) {
    absl::StrAppend(&text, master.id, " ", master.host, ":", master.port, "@0 ", member == map.self ? "myself," : "",
                    "master - 0 0 ", map.epoch, " connected");
    for (const auto& [first, last] : master.ranges) {
      absl::StrAppend(&text, " ", first, first == last ? "" : absl::StrCat("-", last));
    }
    text += '\n';
  }
  out.Verbatim(text);
}

void WriteClusterInfo(ReplyWriter& out, const SlotMap& map) {
  const auto with_slots =
      std::ranges::count_if(map.masters, [](const auto& one) { return !one.second.ranges.empty(); });
  const int served = map.serves ? kPartitionCount : 0;
  out.Verbatim(absl::StrCat("cluster_state:", map.serves ? "ok" : "fail",
                            "\r\ncluster_slots_assigned:", kPartitionCount, "\r\ncluster_slots_ok:", served,
                            "\r\ncluster_slots_pfail:0\r\ncluster_slots_fail:", kPartitionCount - served,
                            "\r\ncluster_known_nodes:", map.masters.size(), "\r\ncluster_size:", with_slots,
                            "\r\ncluster_current_epoch:", map.epoch, "\r\ncluster_my_epoch:", map.epoch, "\r\n"));
}

template <void (*kWrite)(ReplyWriter&, const SlotMap&)>
void AnswerFromSlotMap(RespSession& session, CommandWords&) {
  auto done = session.Await<RespAddresses, bool>([](RespSession& caller, RespAddresses addresses, bool serves) {
    const Node& node = caller.port().node;
    addresses.emplace(node.self(), caller.port().options.address);
    ReplyWriter out = caller.reply();
    SlotMap map = MakeSlotMap(*node.ring(), node.self(), addresses);
    map.serves = serves;
    kWrite(out, map);
  });
  session.port().WithChannels([&service = session.port().service, done = std::move(done)](ChannelHub& hub) mutable {
    hub.FindAddresses([&service, done = std::move(done)](RespAddresses addresses) mutable {
      done(std::move(addresses), service.Check().ok());
    });
  });
}

void AnswerClusterMyId(RespSession& session, CommandWords&) {
  const Node& node = session.port().node;
  session.reply().Bulk(ClusterNodeId(node.ring()->state(), node.self()));
}

void AnswerClusterKeySlot(RespSession& session, CommandWords& words) {
  session.reply().Integer(PartitionOf(words[2]).value());
}

void AnswerRoutingHint(RespSession& session, CommandWords&) { session.reply().Ok(); }

// clang-format off
constexpr PortCommand kClusterRows[] = {
    {{"cluster", -2, "", {}, Role::kNone, "", "The ring, for clients of Redis Cluster."}},
    {{"cluster|slots", 2, "", {}, Role::kNone, "", "The best node for each range of hash slots."},
     AnswerFromSlotMap<WriteClusterSlots>},
    {{"cluster|shards", 2, "", {}, Role::kNone, "", "The nodes in reach, each with its hash slots."},
     AnswerFromSlotMap<WriteClusterShards>},
    {{"cluster|nodes", 2, "", {}, Role::kNone, "", "A line for each node in reach, with its hash slots."},
     AnswerFromSlotMap<WriteClusterNodes>},
    {{"cluster|info", 2, "loading", {}, Role::kNone, "", "Counts the nodes in reach, and says if a key can be served."},
     AnswerFromSlotMap<WriteClusterInfo>},
    {{"cluster|myid", 2, "loading", {}, Role::kNone, "", "The id of this node in CLUSTER NODES."}, AnswerClusterMyId},
    {{"cluster|keyslot", 3, "loading", {}, Role::kNone, "key",
      "The hash slot of a key, which is its partition in a spread bucket."}, AnswerClusterKeySlot},
    HelpRow("cluster|help"),
    {{"readonly", 1, "loading fast", {}, Role::kNone, "", "Changes nothing, since any node serves any key."},
     AnswerRoutingHint},
    {{"readwrite", 1, "loading fast", {}, Role::kNone, "", "Changes nothing, since any node serves any key."},
     AnswerRoutingHint},
};
// clang-format on

}  // namespace

bool IsClusterMode(const ClusterState& state) {
  const Bucket* first = FindDatabase(state, 0);
  return first != nullptr && !first->home.has_value();
}

std::span<const PortCommand> ClusterPortCommands() { return kClusterRows; }

}  // namespace henge
