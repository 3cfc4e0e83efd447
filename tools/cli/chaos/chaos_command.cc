// The command group `chaos`, and its subcommands that inject faults into a demo by hand.
#include <CLI/App.hpp>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tools/cli/chaos/chaos_commands.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/demo/control_socket.h"
#include "tools/cli/demo/manual_faults.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

constexpr std::chrono::seconds kLinkDelayMax{60};

struct ManualFlags {
  FaultOrder order;
  std::string delay = "200ms";
};

// Prints one row for each node, or for each site, with its faults.
void PrintFaultTable(std::ostream& out, const char* title, const Json& rows) {
  Table table({{title},
               {.title = "SITE", .only_if_used = true},
               {.title = "STATE", .only_if_used = true},
               {.title = "BLOCKED TO", .only_if_used = true},
               {.title = "SLOW TO", .only_if_used = true}});
  for (const Json& node : rows) {
    std::vector<std::string> delays;
    for (const auto& link : node["delay_ms_to"].items())
      delays.push_back(absl::StrCat(link.key(), " ", link.value().dump(), " ms"));
    table.AddRow({node["name"], node.value("site", ""), node.value("state", ""),
                  absl::StrJoin(node["blocked_to"].get<std::vector<std::string>>(), ","), absl::StrJoin(delays, ", ")});
  }
  table.Print(out);
}

void PrintFaults(Context& context, const Json& status) {
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson(status) << '\n';
    return;
  }
  PrintFaultTable(context.out(), "NODE", status["nodes"]);
  if (status.contains("sites")) PrintFaultTable(context.out() << '\n', "SITE", status["sites"]);
}

ExitCode OrderFault(Context& context, ManualFlags flags) {
  const auto delay = ParseDuration(flags.delay);
  if (!delay.ok()) return context.Fail(delay.status());
  if (*delay > kLinkDelayMax)
    return context.UsageError("--delay may be 60s at most: use 'henge chaos partition' instead");
  flags.order.delay_ms = std::chrono::ceil<std::chrono::milliseconds>(*delay).count();
  const absl::StatusOr<Json> status =
      SendOrder(context.flags().endpoints_given ? context.flags().endpoints : "", flags.order.ToJson());
  if (!status.ok()) return context.Fail(status.status());
  PrintFaults(context, *status);
  return ExitCode::kOk;
}

}  // namespace

void DeclareChaosCommand(CLI::App& app, Action& chosen) {
  CLI::App& group =
      AddCommandGroup(app, "chaos", "Break a cluster that was started for it, and see that nothing is lost");
  DeclareDrillCommands(group, chosen);
  DeclareCheckCommand(group, chosen);
  auto flags = std::make_shared<ManualFlags>();
  const auto add = [&](const char* verb, const char* description) {
    return &AddSubcommand(group, verb, description, chosen, [flags, verb](Context& context) {
      flags->order.verb = verb;
      return OrderFault(context, *flags);
    });
  };
  CLI::App* partition = add("partition", "Block the links between groups of the demo's nodes");
  CLI::App* slow = add("slow", "Delay the links between groups of the demo's nodes");
  for (CLI::App* command : {partition, slow}) {
    command
        ->add_option("GROUPS", flags->order.groups,
                     "Such as n1,n2 n3,n4,n5, or east west; a single group faces all others")
        ->required();
    command->add_flag("--one-way", flags->order.one_way, "Only what the first group sends");
  }
  slow->add_option("--delay", flags->delay, "In each direction")->type_name("DURATION");
  for (CLI::App* command : {add("pause", "Freeze nodes of the demo, and leave their connections open"),
                            add("kill", "Kill nodes of the demo, as kill -9 does")}) {
    command->add_option("NODES", flags->order.groups, "Such as n1,n2, or a site")->required();
  }
  add("heal", "End all faults of the demo, and start the nodes that are down");
  add("status", "Show the faults of the demo");
}

}  // namespace henge::cli
