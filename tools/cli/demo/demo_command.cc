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
#include "tools/chaos/cluster/site_orders.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/on_interrupt.h"
#include "tools/cli/demo/control_socket.h"
#include "tools/cli/demo/manual_faults.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

constexpr int kLookIntervalMs = 200;
constexpr std::chrono::seconds kDemoBucketTime{20};

struct DemoFlags {
  int nodes = 3;
  int sites = 1;
  std::string henged;
  bool no_chaos = false;
};

std::string EndpointsAt(const chaos::LocalCluster& cluster, int site) {
  return absl::StrJoin(cluster.ClientAddressesOf(cluster.MembersOf(site)), ",");
}

absl::Status ShareDemoBuckets(const chaos::LocalCluster& cluster) {
  const BucketOptions buckets[] = {{.name = "web", .kind = "typed", .redis_db = 0, .shared = true},
                                   {.name = "carts", .shared = true}};
  for (const BucketOptions& bucket : buckets)
    HENGE_RETURN_IF_ERROR(CreateBucket(EndpointsAt(cluster, 0), bucket, kDemoBucketTime).status());
  return chaos::AwaitSharedBuckets(cluster, std::size(buckets));
}

void PrintSiteGuide(std::ostream& out, const chaos::LocalCluster& cluster, bool breakable) {
  const std::string henge = OwnPath();
  const auto redis = [&cluster](int site) {
    return "redis-cli -u redis://" + cluster.node(cluster.MembersOf(site).front()).resp_address;
  };
  out << "\nThe sites are " << chaos::kSiteDelay.count()
      << " ms apart. They share Redis database 0 (the bucket web) and the versioned bucket carts.\n"
         "Try, in another terminal:\n\n";
  for (int site = 0; site < cluster.site_count(); ++site)
    out << "  " << chaos::SiteName(site) << "=" << EndpointsAt(cluster, site) << '\n';
  if (breakable) out << "  " << henge << " chaos partition east west\n";
  out << "  " << redis(0) << " incr visits\n  " << redis(1) << " incr visits\n";
  out << "  " << henge << " -e $east -b carts put cart:7 tea\n  " << henge << " -e $west -b carts put cart:7 milk\n";
  out << "  " << henge << " -e $west site status\n";
  if (breakable) out << "  " << henge << " chaos heal\n";
  out << "  " << henge << " -e $east site wait\n  " << redis(1) << " get visits\n";
  out << "  " << henge << " -e $west -b carts get cart:7\n";
  if (breakable) out << "  " << henge << " chaos kill east\n  " << henge << " -e $west bucket home web west --force\n";
}

void PrintCluster(Context& context, chaos::LocalCluster& cluster, bool breakable) {
  const std::string endpoints = EndpointsAt(cluster, 0);
  const bool has_sites = cluster.site_count() > 1;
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
                               {"resp_sentinel_address", node.resp_sentinel_address},
                               {"admin_address", node.admin_address}});
      if (has_sites) json["nodes"].back()["site"] = chaos::SiteName(node.site);
    }
    for (int site = 0; has_sites && site < cluster.site_count(); ++site)
      json["sites"].push_back({{"name", chaos::SiteName(site)}, {"endpoints", EndpointsAt(cluster, site)}});
    context.out() << PrettyJson(json) << '\n' << std::flush;
    return;
  }
  const std::string henge = OwnPath();
  const std::string& last = nodes.back().name;
  // Two copies need both nodes.
  const char* const effect = nodes.size() > 2 ? "the others serve on" : "requests fail until it is back";
  for (const chaos::LocalNode& node : nodes) {
    context.out() << node.name << (has_sites ? " at " + chaos::SiteName(node.site) : "") << " serves clients on "
                  << node.client_address << ", Redis clients on " << node.resp_address << ", process "
                  << sandbox.pid(node.name) << ", log " << sandbox.PathOf(node.name + ".log") << '\n';
  }
  if (!has_sites) {
    context.out() << "The sentinels of the service mymaster are at";
    for (const chaos::LocalNode& node : nodes) context.out() << ' ' << node.resp_sentinel_address;
    context.out() << '\n';
  }
  context.out() << "The console is at http://" << nodes.front().admin_address << "/\n";
  if (has_sites) {
    PrintSiteGuide(context.out(), cluster, breakable);
    context.out() << "\nCtrl-C ends the nodes and deletes their data.\n" << std::flush;
    return;
  }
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
                               .sites = flags.sites,
                               .prefix = kDemoPrefix,
                               .proxies = !flags.no_chaos,
                               .usual_resp_port = true,
                               .all_resp_ports = true});
  const OnInterrupt removal([&cluster] { cluster.sandbox().Remove(); });
  absl::Status started = cluster.Start();
  if (started.ok() && flags.sites > 1) started = ShareDemoBuckets(cluster);
  if (cluster.sandbox().removed()) return ExitCode::kError;
  if (!started.ok()) return context.Fail(started);
  const std::string endpoints = absl::StrJoin(cluster.ClientAddresses(), ",");
  const absl::StatusOr<FileDescriptor> orders =
      flags.no_chaos ? FileDescriptor() : ListenForOrders(cluster.sandbox(), endpoints);
  if (!orders.ok()) return context.Fail(orders.status());
  PrintCluster(context, cluster, orders->valid());
  return Watch(context, cluster, *orders);
}

}  // namespace

void DeclareDemoCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<DemoFlags>();
  CLI::App* command = app.add_subcommand("demo", "Run a cluster on this machine until Ctrl-C, for trying things out");
  command->add_option("--nodes", flags->nodes, "How many nodes, at each site")
      ->type_name("N")
      ->transform(CLI::Validator(ReadWholeNumber, ""))
      ->check(CLI::Range(1, chaos::kClusterNodesMax));
  command->add_option("--sites", flags->sites, "How many clusters, which are linked as sites with 80 ms each way")
      ->type_name("N")
      ->transform(CLI::Validator(ReadWholeNumber, ""))
      ->check(CLI::Range(1, chaos::kLocalSitesMax));
  command->add_option("--henged", flags->henged, "The program of the nodes; by default the one beside this program")
      ->type_name("FILE");
  command->add_flag("--no-chaos", flags->no_chaos,
                    "Link the nodes without proxies, for speed; 'henge chaos' then has no access");
  command->callback([&chosen, flags] { chosen = [flags](Context& context) { return Demo(context, *flags); }; });
}

}  // namespace henge::cli
