// SENTINEL: each node is a sentinel too, and names a living node as the master of any service.
//
// Any node serves any key, so no failover is needed, and it does no harm if two sentinels disagree.
#include <utility>

#include "node/frontend/resp/resp_session.h"
#include "platform/net/host_port.h"

namespace henge {
namespace {

struct SentinelView {
  RespSession& session;
  const SlotMap& map;
  bool serves = false;
  std::string name;  // of the service
  MemberId master = SentinelMasterOf(map);
  ReplyWriter out = session.reply();
};

using SentinelFields = std::vector<std::pair<std::string_view, std::string>>;

void WriteSentinelFields(SentinelView& view, const std::string& name, MemberId member, const SentinelFields& more) {
  const HostPort address = SplitHostPort(view.map.addresses.at(member).plain);
  SentinelFields fields = {{"name", name},
                           {"ip", address.host},
                           {"port", address.port},
                           {"runid", ClusterNodeId(view.map.ring->state(), member)}};
  fields.insert(fields.end(), more.begin(), more.end());
  view.out.Map(fields.size());
  for (const auto& [field, value] : fields) {
    view.out.Bulk(field);
    view.out.Bulk(value);
  }
}

// A node that can serve no key may be cut off. Its answer makes clients ask the next sentinel.
void WriteSentinelMaster(SentinelView& view) {
  WriteSentinelFields(view, view.name, view.master,
                      {{"flags", view.serves ? "master" : "s_down,o_down,master"},
                       {"role-reported", "master"},
                       {"config-epoch", absl::StrCat(view.map.ring->version().value())},
                       {"num-slaves", "0"},
                       {"num-other-sentinels", absl::StrCat(view.map.addresses.size() - 1)},
                       {"quorum", absl::StrCat(view.map.ring->state().members.size() / 2 + 1)}});
}

void WriteSentinelMasters(SentinelView& view) {
  const std::vector<std::string>& names = view.session.port().options.sentinel_names;
  view.out.Array(names.size());
  for (const std::string& name : names) {
    view.name = name;
    WriteSentinelMaster(view);
  }
}

void WriteMasterAddress(SentinelView& view) {
  if (!view.serves) return view.out.NullArray();
  const std::string& address = view.map.addresses.at(view.master).plain;
  const HostPort parts = SplitHostPort(address);
  view.out.Array(2);
  view.out.Bulk(parts.host);
  view.out.Bulk(parts.port);
  PortContext& port = view.session.port();
  port.node.executor(0).Post([&port, name = view.name, address] { port.sentinel.NoteAnswer(name, address); });
}

void WriteOtherSentinels(SentinelView& view) {
  view.out.Array(view.map.addresses.size() - 1);
  for (const auto& [member, endpoint] : view.map.addresses) {
    if (member == view.session.port().node.self()) continue;
    WriteSentinelFields(view, ClusterNodeId(view.map.ring->state(), member), member, {{"flags", "sentinel"}});
  }
}

void WriteSentinelQuorum(SentinelView& view) {
  const std::string usable = absl::StrCat(view.map.addresses.size(), " usable Sentinels.");
  if (!view.serves) return view.out.Error(absl::StrCat("NOQUORUM ", usable, " This node can serve no key"));
  view.out.Simple(absl::StrCat("OK ", usable, " Quorum and failover authorization can be reached"));
}

template <void (*kWrite)(SentinelView&)>
void AnswerAsSentinel(RespSession& session, CommandWords& words) {
  AwaitSlotMap(session, [name = std::move(words.back())](RespSession& caller, const SlotMapPtr& map, bool serves) {
    SentinelView view{caller, *map, serves, name};
    kWrite(view);
  });
}

void AnswerNoReplicas(RespSession& session, CommandWords&) { session.reply().Array(0); }

void AnswerSentinelId(RespSession& session, CommandWords&) {
  const Node& node = session.port().node;
  session.reply().Bulk(ClusterNodeId(node.ring()->state(), node.self()));
}

// clang-format off
constexpr PortCommand kSentinelRows[] = {
    {{"sentinel", -2, "", {}, Role::kNone, "", "A living node, for clients of Redis Sentinel."}},
    {{"sentinel|get-master-addr-by-name", 3, "noscript", {}, Role::kNone, "name",
      "The address of a node in reach, for any name. Null if this node can serve no key."},
     AnswerAsSentinel<WriteMasterAddress>},
    {{"sentinel|master", 3, "noscript", {}, Role::kNone, "name", "Describes that node."},
     AnswerAsSentinel<WriteSentinelMaster>},
    {{"sentinel|masters", 2, "noscript", {}, Role::kNone, "", "The same for each of resp_sentinel_names."},
     AnswerAsSentinel<WriteSentinelMasters>},
    {{"sentinel|sentinels", 3, "noscript", {}, Role::kNone, "name", "The other nodes in reach."},
     AnswerAsSentinel<WriteOtherSentinels>},
    {{"sentinel|ckquorum", 3, "noscript", {}, Role::kNone, "name", "Fails if this node can serve no key."},
     AnswerAsSentinel<WriteSentinelQuorum>},
    {{"sentinel|replicas", 3, "noscript", {}, Role::kNone, "name", "Empty: all nodes are masters."}, AnswerNoReplicas},
    {{"sentinel|slaves", 3, "noscript", {}, Role::kNone, "name", "The same as SENTINEL REPLICAS."}, AnswerNoReplicas},
    {{"sentinel|myid", 2, "noscript loading", {}, Role::kNone, "", "The same as CLUSTER MYID."}, AnswerSentinelId},
    HelpRow("sentinel|help"),
};
// clang-format on

}  // namespace

std::span<const PortCommand> SentinelPortCommands() { return kSentinelRows; }

}  // namespace henge
