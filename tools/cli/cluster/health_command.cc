// health: whether one node serves clients, for supervisors that run a command, such as Docker.
#include <CLI/App.hpp>
#include <memory>
#include <string>

#include "henge/admin.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

ExitCode Health(Context& context, bool asks_ready) {
  const std::string& endpoints = context.flags().endpoints;
  const std::string endpoint = endpoints.substr(0, endpoints.find(','));
  const absl::StatusOr<NodeStatus> status = FetchNodeStatus(endpoint, context.ForAdmin());
  if (!status.ok()) return context.Fail(status.status());
  const bool serves = status->serves_nobody.empty();
  // Nodes of release 0.2 tell no readiness: they count as ready once they serve with all their data.
  const bool tells = status->figure("henge_ready") > 0 || !status->not_ready.empty();
  const std::string not_ready = tells || status->state == "serving" ? status->not_ready
                                : serves                            ? "it is rebuilding its data"
                                                                    : status->serves_nobody;
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson({{"node", status->name},
                                 {"serves", serves},
                                 {"why", status->serves_nobody},
                                 {"ready", not_ready.empty()},
                                 {"not_ready", not_ready}})
                  << '\n';
  } else if (asks_ready) {
    context.out() << status->name << (not_ready.empty() ? " is ready" : " is not ready: " + not_ready) << '\n';
  } else {
    context.out() << status->name << (serves ? " serves clients" : " serves no clients: " + status->serves_nobody)
                  << '\n';
  }
  return (asks_ready ? not_ready.empty() : serves) ? ExitCode::kOk : ExitCode::kUnavailable;
}

}  // namespace

void DeclareHealthCommand(CLI::App& app, Action& chosen) {
  CLI::App* command = app.add_subcommand("health", "Tell whether the first node of --endpoint serves clients");
  auto ready = std::make_shared<bool>(false);
  command->add_flag("--ready", *ready, "Tell instead whether it is ready, so that the next node may be stopped");
  command->callback([&chosen, ready] { chosen = [ready](Context& context) { return Health(context, *ready); }; });
}

}  // namespace henge::cli
