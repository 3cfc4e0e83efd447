// demo: a cluster on this machine, gone again after Ctrl-C.
#include <poll.h>
#include <unistd.h>
#include <CLI/App.hpp>

#include <algorithm>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/quantity.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/on_interrupt.h"
#include "tools/cli/demo/child_process.h"
#include "tools/cli/demo/local_cluster.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

constexpr int kNodesMax = 16;
constexpr int kLookIntervalMs = 200;

struct DemoFlags {
  int nodes = 3;
  std::string henged;
};

void PrintCluster(Context& context, const LocalCluster& cluster) {
  const std::vector<LocalNode> nodes = cluster.nodes();
  if (context.output() == Output::kJson) {
    Json json = {{"ok", true}, {"endpoints", cluster.endpoints()}, {"folder", cluster.folder()}};
    json["nodes"] = Json::array();
    for (const LocalNode& node : nodes) {
      json["nodes"].push_back({{"name", node.name},
                               {"address", node.client_address},
                               {"pid", node.pid},
                               {"log", node.log},
                               {"resp_address", node.resp_address}});
    }
    context.out() << PrettyJson(json) << '\n' << std::flush;
    return;
  }
  const std::string henge = OwnPath();
  // Two copies need both nodes.
  const char* const effect = nodes.size() > 2 ? "the others serve on" : "requests fail until it is back";
  for (const LocalNode& node : nodes) {
    context.out() << node.name << " serves clients on " << node.client_address << ", Redis clients on "
                  << node.resp_address << ", process " << node.pid << ", log " << node.log << '\n';
  }
  context.out() << "\nTry, in another terminal:\n\n  export HENGE_ENDPOINTS=" << cluster.endpoints() << "\n  " << henge
                << " put greeting hello\n  " << henge << " get greeting\n  redis-cli -u redis://"
                << nodes.front().resp_address << " incr visits\n  " << henge << " top\n  kill -9 " << nodes.back().pid
                << "    # " << nodes.back().name << "; " << effect
                << "\n\nCtrl-C ends the nodes and deletes their data.\n"
                << std::flush;
}

// Tells of nodes that end, and starts them again when somebody presses Enter. Returns if none is left and nobody could.
ExitCode Watch(Context& context, LocalCluster& cluster) {
  const bool asks = context.terminal().in_is_terminal;
  for (;;) {
    for (const std::string& ended : cluster.TakeEnded()) {
      context.Say(absl::StrCat(ended, asks ? "; press Enter to start it again" : ""));
    }
    const std::vector<LocalNode> nodes = cluster.nodes();
    if (cluster.removed()) return ExitCode::kOk;  // the interrupt ends this process
    const auto runs = [](const LocalNode& node) { return node.pid >= 0; };
    if (!asks && std::none_of(nodes.begin(), nodes.end(), runs)) {
      return context.Fail(absl::UnavailableError("all nodes have ended"));
    }
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    if (poll(&input, asks ? 1 : 0, kLookIntervalMs) <= 0) continue;
    std::string line;
    if (!std::getline(context.terminal().in, line)) return ExitCode::kOk;
    if (std::all_of(nodes.begin(), nodes.end(), runs)) continue;
    const absl::Status started = cluster.Start();
    if (absl::IsCancelled(started)) return ExitCode::kOk;
    context.Say(started.ok() ? "all nodes serve" : std::string(started.message()));
  }
}

ExitCode Demo(Context& context, const DemoFlags& flags) {
  absl::StatusOr<std::string> program = flags.henged;
  if (flags.henged.empty()) program = FindProgram("henged");
  if (!program.ok()) return context.Fail(program.status());
  if (const absl::Status usable = CheckProgram(*program); !usable.ok()) return context.Fail(usable);
  auto cluster = LocalCluster::Create(*program, flags.nodes);
  if (!cluster.ok()) return context.Fail(cluster.status());
  const OnInterrupt removal([&cluster] { (*cluster)->Remove(); });
  const absl::Status started = (*cluster)->Start();
  if (absl::IsCancelled(started)) return ExitCode::kError;
  if (!started.ok()) return context.Fail(started);
  PrintCluster(context, **cluster);
  return Watch(context, **cluster);
}

}  // namespace

void DeclareDemoCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<DemoFlags>();
  CLI::App* command = app.add_subcommand("demo", "Run a cluster on this machine until Ctrl-C, for trying things out");
  command->add_option("--nodes", flags->nodes, "How many nodes")
      ->type_name("N")
      ->transform(CLI::Validator(ReadWholeNumber, ""))
      ->check(CLI::Range(1, kNodesMax));
  command->add_option("--henged", flags->henged, "The program of the nodes; by default the one beside this program")
      ->type_name("FILE");
  command->callback([&chosen, flags] { chosen = [flags](Context& context) { return Demo(context, *flags); }; });
}

}  // namespace henge::cli
