#include "tools/chaos/cluster/cluster.h"

#include <algorithm>
#include <csignal>
#include <numeric>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "tools/chaos/cluster/convergence.h"

namespace henge::chaos {

std::string NodeName(int node) { return absl::StrCat("n", node + 1); }

std::string NodeNames(Nodes nodes) {
  std::ranges::sort(nodes);
  return absl::StrJoin(nodes, ",", [](std::string* out, int node) { *out += NodeName(node); });
}

absl::StatusOr<Nodes> ParseNodes(const std::string& names, const Nodes& known) {
  Nodes nodes;
  for (const absl::string_view part : absl::StrSplit(names, ',')) {
    const std::string name(absl::StripAsciiWhitespace(part));
    const auto found = std::ranges::find(known, name, NodeName);
    if (found == known.end()) {
      return absl::InvalidArgumentError(
          absl::StrCat("there is no node '", name, "': the cluster has ", NodeNames(known)));
    }
    if (std::ranges::count(nodes, *found) == 0) nodes.push_back(*found);
  }
  return nodes;
}

Nodes FirstNodes(int count) {
  Nodes nodes(count);
  std::iota(nodes.begin(), nodes.end(), 0);
  return nodes;
}

Nodes Without(Nodes all, const Nodes& some) {
  for (const int node : some) std::erase(all, node);
  return all;
}

absl::Status Cluster::SetBothWays(const Nodes& one, const Nodes& other, const LinkRule& rule) {
  HENGE_RETURN_IF_ERROR(SetLinks(one, other, rule));
  return SetLinks(other, one, rule);
}

absl::Status Cluster::AwaitRest(std::chrono::seconds time) {
  const auto now = std::chrono::steady_clock::now();
  return AwaitConverged(ClientAddresses(), now, now + time, tls_);
}

std::vector<std::string> Servers::ClientAddressesOf(const Nodes& nodes) const {
  std::vector<std::string> addresses;
  for (const int node : nodes) addresses.push_back(ClientAddress(node));
  std::erase(addresses, "");
  return addresses;
}

absl::Status Cluster::StrikeChildren(const std::vector<std::string>& names, Blow blow) {
  const int signal = blow == Blow::kKill ? SIGKILL : blow == Blow::kShutDown ? SIGTERM : SIGSTOP;
  for (const std::string& name : names) sandbox_.Signal(name, signal);
  if (blow == Blow::kPause) return absl::OkStatus();
  for (const std::string& name : names) HENGE_RETURN_IF_ERROR(sandbox_.AwaitEnd(name));
  return absl::OkStatus();
}

}  // namespace henge::chaos
