// demo: a cluster on this machine, gone again after Ctrl-C.
#include <poll.h>
#include <unistd.h>
#include <CLI/App.hpp>

#include <algorithm>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/quantity.h"
#include "core/base/status_macros.h"
#include "platform/os/child_process.h"
#include "tools/chaos/cluster/local_cluster.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/on_interrupt.h"
#include "tools/cli/demo/control_socket.h"
#include "tools/cli/demo/manual_faults.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

constexpr int kLookIntervalMs = 200;

struct DemoFlags {
  int nodes = 3;
  std::string henged;
  bool no_chaos = false;
};

void PrintCluster(Context& context, chaos::LocalCluster& cluster, const std::string& endpoints, bool breakable) {
  const chaos::Sandbox& sandbox = cluster.sandbox();
  std::vector<chaos::LocalNode> nodes;
  for (const int number : cluster.members()) nodes.push_back(cluster.node(number));
  if (context.output() == Output::kJson) {
    Json json = {{"ok", true}, {"endpoints", endpoints}, {"folder", sandbox.directory()}};
    json["nodes"] = Json::array();
    for (const chaos::LocalNode& node : nodes) {
      json["nodes"].push_back({{"name", node.name},
                               {"address", node.client_address},
                               {"pid", sandbox.pid(node.name)},
                               {"log", sandbox.PathOf(node.name + ".log")},
                               {"resp_address", node.resp_address},
                               {"resp_cluster_address", node.resp_cluster_address},
                               {"admin_address", node.admin_address}});
    }
    context.out() << PrettyJson(json) << '\n' << std::flush;
    return;
  }
  const std::string henge = OwnPath();
  const std::string& last = nodes.back().name;
  // Two copies need both nodes.
  const char* const effect = nodes.size() > 2 ? "the others serve on" : "requests fail until it is back";
  for (const chaos::LocalNode& node : nodes) {
    context.out() << node.name << " serves clients on " << node.client_address << ", Redis clients on "
                  << node.resp_address << ", process " << sandbox.pid(node.name) << ", log "
                  << sandbox.PathOf(node.name + ".log") << '\n';
  }
  context.out() << "The console is at http://" << nodes.front().admin_address << "/\n";
  context.out() << "\nTry, in another terminal:\n\n  export HENGE_ENDPOINTS=" << endpoints << "\n  " << henge
                << " put greeting hello\n  " << henge << " get greeting\n  redis-cli -u redis://"
                << nodes.front().resp_address << " incr visits\n  " << henge << " top\n";
  if (breakable && nodes.size() > 1)
    context.out() << "  " << henge << " chaos partition " << last << "\n  " << henge << " chaos heal\n";
  context.out() << "  kill -9 " << sandbox.pid(last) << "    # " << last << "; " << effect
                << "\n\nCtrl-C ends the nodes and deletes their data.\n"
                << std::flush;
}

// Obeys `henge chaos`. Tells of nodes that end, and starts them again when somebody presses Enter. Returns if none is
// left and nobody could.
ExitCode Watch(Context& context, chaos::LocalCluster& cluster, const FileDescriptor& orders) {
  const bool asks = context.terminal().in_is_terminal;
  chaos::Sandbox& sandbox = cluster.sandbox();
  ManualFaults faults(cluster);
  const auto obey = [&faults](const Json& json) -> absl::StatusOr<Json> {
    HENGE_ASSIGN_OR_RETURN(const FaultOrder order, FaultOrder::FromJson(json));
    HENGE_RETURN_IF_ERROR(faults.Obey(order));
    return faults.Describe();
  };
  const auto runs = [&sandbox](int node) { return sandbox.pid(chaos::NodeName(node)) >= 0; };
  for (;;) {
    const bool none_left = std::ranges::none_of(cluster.members(), runs);
    for (const std::string& ended : sandbox.TakeEnded()) {
      context.Say(absl::StrCat(ended, asks ? "; press Enter to start it again" : ""));
    }
    if (sandbox.removed()) return ExitCode::kOk;  // the interrupt ends this process
    if (!asks && none_left && !faults.has_killed()) return context.Fail(absl::UnavailableError("all nodes have ended"));
    pollfd inputs[] = {{.fd = orders.get(), .events = POLLIN}, {.fd = asks ? STDIN_FILENO : -1, .events = POLLIN}};
    if (poll(inputs, std::size(inputs), kLookIntervalMs) <= 0) continue;
    if (inputs[0].revents != 0) ServeOrder(orders, obey);
    if (inputs[1].revents == 0) continue;
    std::string line;
    if (!std::getline(context.terminal().in, line)) return ExitCode::kOk;
    if (std::ranges::all_of(cluster.members(), runs)) continue;
    const absl::Status started = faults.Obey({.verb = "heal"});
    if (sandbox.removed()) return ExitCode::kOk;
    context.Say(started.ok() ? "all nodes serve" : std::string(started.message()));
  }
}

ExitCode Demo(Context& context, const DemoFlags& flags) {
  chaos::LocalCluster cluster({.henged = flags.henged,
                               .nodes = flags.nodes,
                               .prefix = kDemoPrefix,
                               .proxies = !flags.no_chaos,
                               .usual_resp_port = true,
                               .resp_cluster_ports = true});
  const OnInterrupt removal([&cluster] { cluster.sandbox().Remove(); });
  const absl::Status started = cluster.Start();
  if (cluster.sandbox().removed()) return ExitCode::kError;
  if (!started.ok()) return context.Fail(started);
  const std::string endpoints = absl::StrJoin(cluster.ClientAddresses(), ",");
  const absl::StatusOr<FileDescriptor> orders =
      flags.no_chaos ? FileDescriptor() : ListenForOrders(cluster.sandbox(), endpoints);
  if (!orders.ok()) return context.Fail(orders.status());
  PrintCluster(context, cluster, endpoints, orders->valid());
  return Watch(context, cluster, *orders);
}

}  // namespace

void DeclareDemoCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<DemoFlags>();
  CLI::App* command = app.add_subcommand("demo", "Run a cluster on this machine until Ctrl-C, for trying things out");
  command->add_option("--nodes", flags->nodes, "How many nodes")
      ->type_name("N")
      ->transform(CLI::Validator(ReadWholeNumber, ""))
      ->check(CLI::Range(1, chaos::kClusterNodesMax));
  command->add_option("--henged", flags->henged, "The program of the nodes; by default the one beside this program")
      ->type_name("FILE");
  command->add_flag("--no-chaos", flags->no_chaos,
                    "Link the nodes without proxies, for speed; 'henge chaos' then has no access");
  command->callback([&chosen, flags] { chosen = [flags](Context& context) { return Demo(context, *flags); }; });
}

}  // namespace henge::cli
