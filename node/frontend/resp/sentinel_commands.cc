// The SENTINEL commands. Every node also acts as a sentinel. For any service name, it reports one live node as the
// master and the others as replicas (coordinator/channels/sentinel_board.h). The sentinel port serves no keys, and
// reports itself as a sentinel in ROLE and INFO.
#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_format.h"
#include "core/base/text.h"
#include "node/frontend/resp/resp_session.h"
#include "platform/net/host_port.h"
#include "redis/arguments.h"

namespace henge {
namespace {

// These limits bound the subscriptions of a connection without a token.
constexpr size_t kGuestSubscriptionsMax = 32;
constexpr size_t kGuestNameBytesMax = 64;

// Identifies a client library that asks a sentinel for replicas (`question`), and then verifies a replica's role
// (`command`). Both commands are spelled as the library sends them. A node poses as a replica only to the libraries in
// kRoleChecks, which ignore the role of a server whose address they were given directly. Other libraries, such as
// Lettuce's MasterReplica, would stop writing to such a server.
struct RoleCheck {
  std::string_view library;
  std::string_view command;
  std::string_view question = {};  // An empty question matches any spelling.
};
constexpr RoleCheck kRoleChecks[] = {
    {"ioredis", "info"},
    {"iovalkey", "info"},
    {"rueidis", "ROLE"},
    {"valkey", "ROLE"},
    {"predis", "ROLE"},
    {"redis-rs", "ROLE"},
    {"redis-rb", "ROLE"},
    {"redis-client", "ROLE"},
    {"", "info", "sentinel slaves"},    // older releases of ioredis
    {"", "ROLE", "SENTINEL replicas"},  // Ruby's clients
    {"", "role", "sentinel slaves"},    // redis-rb 4
    {"", "ROLE", "SENTINEL slaves"},    // Predis 1 and 2
};

// Returns a key that identifies the client across connections. The client asks the sentinel and the replica on separate
// connections, so only its host and library can link the two.
std::string ReaderOf(RespSession& session, const RoleCheck& check) {
  return absl::StrCat(SplitHostPort(session.facts().remote).host, " ", AbslText(check.library), " ",
                      AbslText(check.question));
}

// Returns the client's ReaderOf() key, or an empty string unless its library is known to verify the role of replicas.
std::string CheckingReaderOf(RespSession& session, const CommandWords& words) {
  const std::string library = session.state().base_library();
  const std::string question = absl::StrCat(words[0], " ", words[1]);
  for (const RoleCheck& check : kRoleChecks) {
    if (check.library != library) continue;
    if (check.question.empty() || check.question == question) return ReaderOf(session, check);
  }
  return "";
}

bool MayGuestSubscribe(RespSession& session, ChannelKind kind, const CommandWords& words) {
  const auto names = std::span(words).subspan(1);
  const auto [channels, patterns, sharded] = session.state().subscriptions.counts;
  // Any name in the style of a Sentinel event is allowed, because clients also subscribe to events that Henge never
  // sends.
  const auto is_fit = [kind](const std::string& name) {
    return name.size() <= kGuestNameBytesMax &&
           (kind == ChannelKind::kPattern || name.starts_with('+') || name.starts_with('-'));
  };
  if (channels + patterns + names.size() > kGuestSubscriptionsMax || !std::ranges::all_of(names, is_fit)) return false;
  return kind == ChannelKind::kPlain ||
         std::ranges::any_of(names, [kind](const std::string& name) { return HearsSentinelEvents(kind, name); });
}

struct SentinelView {
  RespSession& session;
  const SentinelRoles& roles;
  std::string name;  // the name of the service
  RingPtr ring = session.port().node.ring();
  ReplyWriter out = session.reply();
  // The sentinels' addresses, including this node's. A client adds them to its list of sentinels. So a client of the
  // sentinel port gets the sentinel ports, and any other client gets the plain ports.
  const std::map<MemberId, std::string>& sentinels =
      session.at_sentinel_port() ? roles.sentinel_ports : roles.sentinels;
};

using SentinelFields = std::vector<std::pair<std::string_view, std::string>>;

void WriteSentinelFields(SentinelView& view, const std::string& name, MemberId member, const std::string& host_and_port,
                         const SentinelFields& more) {
  const HostPort address = SplitHostPort(host_and_port);
  SentinelFields fields = {{"name", name},
                           {"ip", address.host},
                           {"port", address.port},
                           {"runid", ClusterNodeId(view.ring->state(), member)}};
  fields.insert(fields.end(), more.begin(), more.end());
  view.out.Map(fields.size());
  for (const auto& [field, value] : fields) {
    view.out.Bulk(field);
    view.out.Bulk(value);
  }
}

// A node that can serve no key may be behind a network partition. It reports the master as down, so that clients ask
// the next sentinel.
void WriteSentinelMaster(SentinelView& view) {
  WriteSentinelFields(view, view.name, view.roles.master.member, view.roles.master.address,
                      {{"flags", view.roles.serves ? "master" : "s_down,o_down,master"},
                       {"role-reported", "master"},
                       {"config-epoch", absl::StrCat(view.ring->version().value() + view.roles.master.epoch)},
                       {"num-slaves", absl::StrCat(view.roles.replicas.size())},
                       {"num-other-sentinels", absl::StrCat(view.sentinels.size() - 1)},
                       {"quorum", absl::StrCat(view.ring->state().members.size() / 2 + 1)}});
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
  // Predis asks the next sentinel only after this error, and redis-rb only after a null.
  if (!view.roles.serves && view.session.state().base_library() == "predis") {
    return view.out.Error("IDONTKNOW this node can serve no key: ask another sentinel");
  }
  if (!view.roles.serves) return view.out.NullArray();
  const HostPort parts = SplitHostPort(view.roles.master.address);
  view.out.Array(2);
  view.out.Bulk(parts.host);
  view.out.Bulk(parts.port);
}

void WriteSentinelReplicas(SentinelView& view) {
  const HostPort master = SplitHostPort(view.roles.master.address);
  view.out.Array(view.roles.replicas.size());
  for (const auto& [member, address] : view.roles.replicas) {
    WriteSentinelFields(view, address, member, address,
                        {{"flags", "slave"},
                         {"role-reported", "slave"},
                         {"master-link-down-time", "0"},
                         {"master-link-status", "ok"},
                         {"master-host", master.host},
                         {"master-port", master.port},
                         {"slave-priority", "100"},
                         {"slave-repl-offset", "0"}});
  }
}

void WriteOtherSentinels(SentinelView& view) {
  view.out.Array(view.sentinels.size() - 1);
  for (const auto& [member, address] : view.sentinels) {
    if (member == view.session.port().node.self()) continue;
    WriteSentinelFields(view, ClusterNodeId(view.ring->state(), member), member, address, {{"flags", "sentinel"}});
  }
}

void WriteSentinelQuorum(SentinelView& view) {
  const std::string usable = absl::StrCat(view.roles.sentinels.size(), " usable Sentinels.");
  if (!view.roles.serves) return view.out.Error(absl::StrCat("NOQUORUM ", usable, " This node can serve no key"));
  view.out.Simple(absl::StrCat("OK ", usable, " Quorum and failover authorization can be reached"));
}

// Returns the Server section of INFO at the sentinel port. It must reveal nothing sensitive, because clients without a
// token may read it.
std::string ServerInfoOfSentinel(RespSession& session) {
  return absl::StrCat("# Server\r\nredis_version:", kRedisVersion, "\r\nredis_mode:sentinel\r\ntcp_port:",
                      SplitHostPort(session.port().options.sentinel_address).port, "\r\n");
}

std::string MastersInfoOfSentinel(const SentinelView& view) {
  const std::vector<std::string>& names = view.session.port().options.sentinel_names;
  std::string text = absl::StrCat("# Sentinel\r\nsentinel_masters:", names.size(), "\r\nsentinel_tilt:0\r\n");
  for (size_t i = 0; i < names.size(); ++i) {
    absl::StrAppendFormat(&text, "master%d:name=%s,status=%s,address=%s,slaves=%d,sentinels=%d\r\n", i, names[i],
                          view.roles.serves ? "ok" : "odown", view.roles.master.address, view.roles.replicas.size(),
                          view.sentinels.size());
  }
  return text;
}

// Suspends the running command until the members have reported their roles, and then runs `write`.
void AwaitRoles(RespSession& session, std::string name, std::string reader, std::function<void(SentinelView&)> write) {
  auto done =
      session.Await<SentinelRoles>([name, write = std::move(write)](RespSession& caller, const SentinelRoles& roles) {
        // The node has begun to shut down meanwhile. Closing the connection makes every client try another sentinel.
        if (!roles.serves && !caller.port().node.door().Check().ok()) return caller.End();
        SentinelView view{caller, roles, name};
        write(view);
      });
  session.port().node.executor(0).Post(
      [&sentinel = session.port().sentinel, name = std::move(name), reader = std::move(reader),
       done = std::move(done)]() mutable { sentinel.Find(name, std::move(reader), std::move(done)); });
}

template <void (*kWrite)(SentinelView&), bool kSendsToReplicas = false>
void AnswerAsSentinel(RespSession& session, CommandWords& words) {
  std::string reader = kSendsToReplicas ? CheckingReaderOf(session, words) : "";
  AwaitRoles(session, words.size() > 2 ? std::move(words[2]) : "", std::move(reader), kWrite);
}

void AnswerInfoOfSentinel(RespSession& session, CommandWords& words) {
  std::string text = AsksForInfoSection(words, "server") ? ServerInfoOfSentinel(session) : "";
  if (!AsksForInfoSection(words, "sentinel")) return session.reply().Verbatim(text);
  if (!text.empty()) text += "\r\n";
  AwaitRoles(session, "", "", [text](SentinelView& view) { view.out.Verbatim(text + MastersInfoOfSentinel(view)); });
}

void AnswerRoleOfSentinel(RespSession& session, CommandWords&) {
  const std::vector<std::string>& names = session.port().options.sentinel_names;
  ReplyWriter out = session.reply();
  out.Array(2);
  out.Bulk("sentinel");
  out.Array(names.size());
  for (const std::string& name : names) out.Bulk(name);
}

constexpr PortHandler kAnswerReplicas = AnswerAsSentinel<WriteSentinelReplicas, /*kSendsToReplicas=*/true>;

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
    {{"sentinel|replicas", 3, "noscript", {}, Role::kNone, "name", "The nodes beside the master."}, kAnswerReplicas},
    {{"sentinel|slaves", 3, "noscript", {}, Role::kNone, "name", "The same as SENTINEL REPLICAS."}, kAnswerReplicas},
    {{"sentinel|myid", 2, "noscript loading", {}, Role::kNone, "", "The same as CLUSTER MYID."}, AnswerSentinelId},
    HelpRow("sentinel|help"),
};
// clang-format on

}  // namespace

std::optional<HostPort> ShownMaster(RespSession& session, const CommandWords& words) {
  // Only a connection's first ROLE or INFO is the library's check for a replica. Later ones come from the application,
  // which must see a master.
  if (session.at_cluster_port() || words.size() > 1 || session.state().has_seen_role) return std::nullopt;
  const std::string library = session.state().base_library();
  for (const RoleCheck& check : kRoleChecks) {
    if (check.library != library || check.command != words[0]) continue;
    const std::optional<std::string> master = session.port().sentinel.MasterShownTo(ReaderOf(session, check));
    // Don't pose as a replica of this node's own address. If all nodes advertise one load balancer, a client that was
    // sent to the master may have come here.
    if (master.has_value() && *master != session.port().options.endpoint.plain) return SplitHostPort(*master);
  }
  return std::nullopt;
}

bool IsSentinelGuest(RespSession& session) {
  return session.port().options.sentinel_public && !session.at_cluster_port() && !session.IsAuthenticated();
}

bool IsOpenToGuest(RespSession& session, const PortCall& call) {
  const bool has_token_for_sentinel = session.at_sentinel_port() && session.IsAuthenticated();
  if (!has_token_for_sentinel && !IsSentinelGuest(session)) return false;
  const std::string_view name = call.command->spec.name;
  if (name == "info" || name == "role") return session.at_sentinel_port();
  const CommandWords& words = call.words;
  if (name == "subscribe") return MayGuestSubscribe(session, ChannelKind::kPlain, words);
  if (name == "psubscribe") return MayGuestSubscribe(session, ChannelKind::kPattern, words);
  // The rueidis library sends CLIENT TRACKING ON OPTIN on every connection, even to a sentinel.
  if (name == "client|tracking") return words.size() == 4 && IsWord(words[2], "on") && IsWord(words[3], "optin");
  constexpr std::array kAboutConnection = {"ping", "client|setname", "client|setinfo", "unsubscribe", "punsubscribe"};
  return name.starts_with("sentinel|") || std::ranges::count(kAboutConnection, name) > 0;
}

PortHandler HandlerAtSentinelPort(const KnownCommand& command) {
  const std::string_view name = command.spec.name;
  if (name == "info") return AnswerInfoOfSentinel;
  if (name == "role") return AnswerRoleOfSentinel;
  constexpr std::array kShared = {"auth",      "hello",       "ping",       "quit",         "reset",
                                  "subscribe", "unsubscribe", "psubscribe", "punsubscribe", "acl|whoami"};
  const bool is_known =
      command.group == "sentinel" || name.starts_with("client|") || std::ranges::count(kShared, name) > 0;
  return is_known ? command.handler : nullptr;
}

std::span<const PortCommand> SentinelPortCommands() { return kSentinelRows; }

}  // namespace henge
