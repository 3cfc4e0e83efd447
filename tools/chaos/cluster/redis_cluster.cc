#include "tools/chaos/cluster/redis_cluster.h"

#include <csignal>
#include <map>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "platform/net/host_port.h"
#include "tools/chaos/cluster/convergence.h"

namespace henge::chaos {
namespace {

constexpr std::chrono::seconds kRedisAnswerTime{1};
constexpr std::chrono::seconds kRedisStartTime{60};

using RedisInfo = std::map<std::string, std::string>;

std::string SourceHostOf(int node) { return absl::StrCat("127.0.0.", 11 + node); }
std::string PortOfAddress(const std::string& address) { return SplitHostPort(address).port; }

absl::StatusOr<RespValue> AskRedis(const std::string& address, const std::vector<std::string>& words) {
  HENGE_ASSIGN_OR_RETURN(RespConnection connection, RespConnection::Open({address}, kRedisAnswerTime));
  return connection.Call(words, kRedisAnswerTime);
}

// Returns the fields of the server's INFO reply, or an empty map if the server does not answer.
RedisInfo InfoOf(const std::string& address) {
  const RespValue reply = AskRedis(address, {"INFO"}).value_or(RespValue());
  RedisInfo info;
  for (const absl::string_view line : absl::StrSplit(reply.text, "\r\n", absl::SkipEmpty())) {
    const std::pair<std::string, std::string> field = absl::StrSplit(line, absl::MaxSplits(':', 1));
    info.insert(field);
  }
  return info;
}

int64_t OffsetIn(RedisInfo& info) {
  int64_t offset = 0;
  return absl::SimpleAtoi(info["master_repl_offset"], &offset) ? offset : -1;
}

}  // namespace

// Returns settings that make a server as durable as it can be, and make Sentinel fail over quickly.
std::vector<std::string> RedisCluster::ChosenSettings(Role role) const {
  if (role == kSentinel) return {"sentinel down-after-milliseconds main 2000", "sentinel failover-timeout main 3000"};
  std::vector<std::string> lines = {"appendonly yes", "appendfsync always", "save \"\"", "repl-diskless-sync-delay 0"};
  lines.insert(lines.end(), options_.settings.begin(), options_.settings.end());
  return lines;
}

absl::Status RedisCluster::Configure(int node, Role role) {
  const Process& process = nodes_[node][role];
  const std::string primary = "127.0.0.1 " + PortOfAddress(nodes_[options_.primary][kServer].proxy->address());
  const char* const announce = role == kServer ? "replica-announce-" : "sentinel announce-";
  std::string text =
      absl::StrCat("bind 127.0.0.1\nport ", PortOfAddress(process.address), "\nbind-source-addr ", SourceHostOf(node),
                   "\ndir \"", absl::CHexEscape(sandbox_.directory()), "\"\n", announce, "ip 127.0.0.1\n", announce,
                   "port ", PortOfAddress(process.proxy->address()), "\n");
  if (role == kSentinel) {
    absl::StrAppend(&text, "sentinel monitor main ", primary, " ", options_.nodes / 2 + 1, "\n");
  } else {
    absl::StrAppend(&text, "dbfilename ", process.name, ".rdb\nappenddirname ", process.name, "\n");
    if (node != options_.primary) absl::StrAppend(&text, "replicaof ", primary, "\n");
  }
  return sandbox_.WriteFile(process.name + ".conf", text + absl::StrJoin(ChosenSettings(role), "\n") + "\n");
}

absl::Status RedisCluster::Start() {
  HENGE_ASSIGN_OR_RETURN(program_, FindProgram("redis-server", "install the package redis-server, version 7 or later"));
  HENGE_RETURN_IF_ERROR(sandbox_.Open("henge-chaos-"));
  for (const int node : members()) {
    nodes_.push_back({Process{NodeName(node)}, Process{NodeName(node) + "-sentinel"}});
    for (Process& process : nodes_.back()) {
      HENGE_ASSIGN_OR_RETURN(process.address, sandbox_.ReserveAddress());
      HENGE_ASSIGN_OR_RETURN(process.proxy, TcpProxy::Open("127.0.0.1:0", process.address));
    }
  }
  for (const int node : members()) {
    for (const Role role : {kServer, kSentinel}) HENGE_RETURN_IF_ERROR(Configure(node, role));
  }
  HENGE_RETURN_IF_ERROR(Heal());
  version_ = InfoOf(nodes_[0][kServer].address)["redis_version"];
  return AwaitRest(kRedisStartTime);
}

absl::Status RedisCluster::Strike(const Nodes& nodes, Blow blow) {
  std::vector<std::string> names;
  for (const int node : nodes) names.insert(names.end(), {nodes_[node][kServer].name, nodes_[node][kSentinel].name});
  return StrikeChildren(names, blow);
}

absl::Status RedisCluster::SetLinks(const Nodes& from, const Nodes& to, const LinkRule& rule) {
  for (const int sender : from) {
    for (const int receiver : Without(to, {sender})) {
      for (const Role role : {kServer, kSentinel}) {
        nodes_[receiver][role].proxy->SetRuleOfCaller(SourceHostOf(sender), LinkWay::kForward, rule);
        nodes_[sender][role].proxy->SetRuleOfCaller(SourceHostOf(receiver), LinkWay::kBackward, rule);
      }
    }
  }
  return absl::OkStatus();
}

absl::Status RedisCluster::Heal() {
  for (const Role role : {kServer, kSentinel}) {
    for (const auto& node : nodes_) {
      const Process& process = node[role];
      process.proxy->Heal();
      sandbox_.Signal(process.name, SIGCONT);
      if (sandbox_.pid(process.name) >= 0) continue;
      ChildOrder order{.arguments = {program_, sandbox_.PathOf(process.name + ".conf")}};
      if (role == kSentinel) order.arguments.emplace_back("--sentinel");
      HENGE_RETURN_IF_ERROR(sandbox_.Start(process.name, std::move(order)));
      HENGE_RETURN_IF_ERROR(AwaitCondition(kRedisStartTime, [&] {
        return sandbox_.pid(process.name) >= 0 && InfoOf(process.address).empty() ? process.name + " does not answer"
                                                                                  : "";
      }));
      if (sandbox_.pid(process.name) >= 0) continue;
      return absl::UnavailableError("redis-server does not start. The end of its log:\n" +
                                    sandbox_.EndOfLog(process.name));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<RespRoute> RedisCluster::RespPortForWrites(int node) const {
  HENGE_ASSIGN_OR_RETURN(const RespValue named,
                         AskRedis(nodes_[node][kSentinel].address, {"SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main"}));
  for (const auto& processes : nodes_) {
    const std::string& address = processes[kServer].proxy->address();
    if (named.elements.size() == 2 && named.elements[1].text == PortOfAddress(address))
      return RespRoute{address, SourceHostOf(node)};
  }
  return absl::UnavailableError("Sentinel knows no primary");
}

std::string RedisCluster::Unsettled() const {
  const absl::StatusOr<RespRoute> route = RespPortForWrites(0);
  if (!route.ok()) return std::string(route.status().message());
  RedisInfo primary = InfoOf(route->address);
  if (primary["role"] != "master") return "there is no primary";
  const std::string view =
      absl::StrCat("status=ok,address=", route->address, ",slaves=", options_.nodes - 1, ",sentinels=", options_.nodes);
  for (const auto& [server, sentinel] : nodes_) {
    if (!absl::StrContains(InfoOf(sentinel.address)["master0"], view)) return sentinel.name + " has another view";
    RedisInfo info = InfoOf(server.address);
    const bool linked = server.proxy->address() == route->address || info["master_link_status"] == "up";
    if (!linked || info["master_replid"] != primary["master_replid"] || OffsetIn(info) < OffsetIn(primary)) {
      return server.name + " does not have all data of the primary";
    }
  }
  return "";
}

absl::Status RedisCluster::AwaitRest(std::chrono::seconds time) {
  return AwaitCondition(time, [this] { return Unsettled(); });
}

Settings RedisCluster::settings() const {
  return {{"cluster",
           absl::StrCat("Redis ", version_, ": the primary ", NodeName(options_.primary), ", ", options_.nodes - 1,
                        " replicas, and a Sentinel beside each with a quorum of ", options_.nodes / 2 + 1)},
          {"redis.conf", absl::StrJoin(ChosenSettings(kServer), "; ")},
          {"sentinel.conf", absl::StrJoin(ChosenSettings(kSentinel), "; ")}};
}

}  // namespace henge::chaos
