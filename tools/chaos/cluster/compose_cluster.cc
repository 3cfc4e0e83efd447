#include "tools/chaos/cluster/compose_cluster.h"

#include <arpa/inet.h>

#include <algorithm>
#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/substitute.h"
#include "core/base/status_macros.h"
#include "tools/chaos/cluster/certificates.h"
#include "tools/chaos/cluster/convergence.h"

namespace henge::chaos {
namespace {

constexpr std::chrono::seconds kContainerStartTime{60};
constexpr char kDockerAdvice[] = "install Docker, or leave out --compose";
constexpr char kContainerColumns[] = R"({{.Label "com.docker.compose.service"}} {{.ID}} {{.Label "henge.chaos"}})";

// Only container ids and IPv4 addresses go into these shell commands, and both are validated. A node's container lacks
// the permission to change its routes, so a short-lived container in the same network namespace changes them.
constexpr char kInNetworkOf[] =
    "docker run --rm --user 0 --cap-drop ALL --cap-add NET_ADMIN --network container:$0 "
    "\"$$(docker inspect --format '{{.Image}}' $0)\" sh -ec '$1'";
constexpr char kDropBuckets[] = R"(docker exec $0 sh -c 'for attempt in $$(seq 30); do
  if buckets=$$(henge bucket list -o raw); then
    ours=$$(echo "$$buckets" | grep "^$1") || exit 0
    for bucket in $$ours; do henge bucket drop "$$bucket" --yes; done
  fi
  sleep 1
done'
)";

}  // namespace

absl::Status ComposeCluster::FindContainers() {
  HENGE_ASSIGN_OR_RETURN(const std::string docker, FindProgram("docker", kDockerAdvice));
  HENGE_ASSIGN_OR_RETURN(const std::string listed,
                         sandbox_.Run({docker, "ps", "--all", "--format", kContainerColumns, "--filter",
                                       "label=com.docker.compose.project=" + project_}));
  std::map<std::string, std::vector<std::string>> services;
  for (const absl::string_view line : absl::StrSplit(listed, '\n')) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    if (words.size() > 1 && std::ranges::all_of(words[1], absl::ascii_isxdigit)) services[words[0]] = words;
  }
  if (!services.contains("certificates") || !services.contains(NodeName(2))) {
    return absl::NotFoundError(absl::StrCat("no cluster runs as the Compose project '", project_,
                                            "': start deploy/docker-compose.yml with that name and HENGE_CHAOS=yes"));
  }
  for (int node = 0; services.contains(NodeName(node)); ++node) {
    const std::vector<std::string>& words = services[NodeName(node)];
    if (words.back() != "yes") {
      return absl::FailedPreconditionError(
          absl::StrCat("the Compose project '", project_,
                       "' was not started for faults: bring it up with HENGE_CHAOS=yes to allow them"));
    }
    Container& container = containers_.emplace_back(Container{.id = words[1]});
    HENGE_ASSIGN_OR_RETURN(const std::string nowhere, sandbox_.ReserveAddress());
    HENGE_ASSIGN_OR_RETURN(container.client_port, TcpProxy::Open("127.0.0.1:0", nowhere));
    HENGE_ASSIGN_OR_RETURN(container.resp_port, TcpProxy::Open("127.0.0.1:0", nowhere));
  }
  tls_ = ClientFilesIn(sandbox_.PathOf("client"));
  return sandbox_.Run({docker, "cp", services["certificates"][1] + ":/certificates/client", sandbox_.directory()})
      .status();
}

absl::Status ComposeCluster::Start() {
  HENGE_RETURN_IF_ERROR(sandbox_.Open("henge-chaos-"));
  // The prefix takes the random suffix of the directory's name, so that the clean-up drops only this run's buckets.
  bucket_prefix_ += absl::AsciiStrToLower(sandbox_.directory().substr(sandbox_.directory().rfind('-') + 1)) + "-";
  HENGE_RETURN_IF_ERROR(FindContainers());
  HENGE_RETURN_IF_ERROR(AwaitServing());
  return ArrangeCleanUp();
}

absl::Status ComposeCluster::AwaitServing() {
  HENGE_ASSIGN_OR_RETURN(const std::string docker, FindProgram("docker", kDockerAdvice));
  for (const int node : members()) {
    Container& container = containers_[node];
    HENGE_ASSIGN_OR_RETURN(container.host, sandbox_.Run({docker, "inspect", container.id, "--format",
                                                         "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}"}));
    if (in_addr parsed{}; inet_pton(AF_INET, container.host.c_str(), &parsed) != 1) {
      return absl::UnavailableError(NodeName(node) +
                                    " does not run, or is not in exactly one network: bring the project up");
    }
    container.client_port->SetTarget(container.host + ":7400");
    container.resp_port->SetTarget(container.host + ":6379");
  }
  return AwaitNodes(ClientAddresses(), kContainerStartTime, tls_, &NodeStatus::serves_nobody);
}

absl::Status ComposeCluster::ArrangeCleanUp() {
  return sandbox_.RunAtEnd(remedies_ + absl::Substitute(kDropBuckets, containers_[0].id, bucket_prefix_));
}

absl::Status ComposeCluster::Inflict(const std::string& fault, const std::string& remedy) {
  absl::StrAppend(&remedies_, remedy, "\n");
  HENGE_RETURN_IF_ERROR(ArrangeCleanUp());
  return sandbox_.Run({"/bin/sh", "-ec", fault}).status();
}

absl::Status ComposeCluster::Strike(const Nodes& nodes, Blow blow) {
  std::string ids;
  for (const int node : nodes) absl::StrAppend(&ids, " ", containers_[node].id);
  if (blow == Blow::kPause) return Inflict("docker pause" + ids, "docker unpause" + ids);
  return Inflict((blow == Blow::kKill ? "docker kill" : "docker stop") + ids, "docker start" + ids);
}

absl::Status ComposeCluster::SetLinks(const Nodes& from, const Nodes& to, const LinkRule& rule) {
  if (!rule.cut) return absl::UnimplementedError("links between containers can only be cut");
  for (const int sender : from) {
    std::string routes;
    for (const int node : Without(to, {sender}))
      absl::StrAppend(&routes, "ip route replace blackhole ", containers_[node].host, ";");
    const std::string& id = containers_[sender].id;
    HENGE_RETURN_IF_ERROR(Inflict(absl::Substitute(kInNetworkOf, id, routes),
                                  absl::Substitute(kInNetworkOf, id, "ip route flush type blackhole")));
  }
  return absl::OkStatus();
}

absl::Status ComposeCluster::Heal() {
  HENGE_RETURN_IF_ERROR(sandbox_.Run({"/bin/sh", "-ec", remedies_}).status());
  remedies_.clear();
  HENGE_RETURN_IF_ERROR(ArrangeCleanUp());
  return AwaitServing();
}

}  // namespace henge::chaos
