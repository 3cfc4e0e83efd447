// cluster: an operator's decisions about the cluster as a whole.
#include <CLI/App.hpp>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/limits.h"
#include "henge/admin.h"
#include "tools/cli/autoscale/autoscale_command.h"
#include "tools/cli/cluster/loss_command.h"
#include "tools/cli/cluster/topology_command.h"
#include "tools/cli/cluster/upgrade_command.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

struct ClusterFlags {
  std::string action;
  std::vector<std::string> arguments;
  std::vector<std::string> without;
  std::vector<std::string> survivors;
  bool force = false;
  bool wait = false;
  AutoscaleFlags autoscale;
};

ExitCode Bootstrap(Context& context, const ClusterFlags& flags) {
  if (flags.without.empty()) return context.UsageError("'cluster bootstrap' needs --without and a member's name");
  auto version = BootstrapWithout(context.flags().endpoints, flags.without, context.ForAdmin());
  if (!version.ok()) return context.Fail(version.status());
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson({{"without", flags.without}, {"state_version", *version}}) << '\n';
    return ExitCode::kOk;
  }
  context.out() << "the members are bound to their stores without " << absl::StrJoin(flags.without, ", ")
                << ", cluster state version " << *version << '\n';
  return ExitCode::kOk;
}

Json JsonOf(const RecoverView& view) {
  Json members = Json::array();
  for (const RecoverView::OfMember& member : view.members) {
    members.push_back({{"name", member.name},
                       {"stays", member.stays},
                       {"disk_replaced", member.disk_replaced},
                       {"partitions_before", member.owned_before},
                       {"partitions_after", member.owned_after},
                       {"recovering", member.recovering}});
  }
  return {{"done", view.done},
          {"begun", view.begun},
          {"cluster", view.cluster == 0 ? "" : absl::StrCat(absl::Hex(view.cluster, absl::kZeroPad16))},
          {"state_version", view.state_version},
          {"members", std::move(members)},
          {"partitions_lost", view.partitions_lost},
          {"partitions_at_risk", view.partitions_at_risk},
          {"unconfirmed", view.unconfirmed}};
}

void ShowRecovery(Context& context, const RecoverView& view) {
  using Align = Table::Align;
  Table table(
      {{"MEMBER"}, {"FATE"}, {"OWNED", Align::kRight}, {"AFTER", Align::kRight}, {"RECOVERING", Align::kRight}});
  for (const RecoverView::OfMember& member : view.members) {
    const char* fate = !member.stays ? "given up" : member.disk_replaced ? "stays, disk replaced" : "stays";
    table.AddRow({member.name, fate, absl::StrCat(member.owned_before), absl::StrCat(member.owned_after),
                  absl::StrCat(member.recovering)});
  }
  table.Print(context.out());
  context.out() << "\nof " << kPartitionCount << " partitions, " << view.partitions_lost
                << " have lost all owners: only hints on other members are left of them\n"
                << view.partitions_at_risk
                << " more have lost enough owners to acknowledge a write: writes that only those held are lost\n"
                << "in any partition, a write is lost if only given-up members held it because others were away\n";
}

ExitCode Recover(Context& context, const ClusterFlags& flags) {
  auto view = RecoverCluster(context.flags().endpoints, flags.survivors, flags.force, context.ForAdmin());
  if (!view.ok()) return context.Fail(view.status());
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson(JsonOf(*view)) << '\n';
    return ExitCode::kOk;
  }
  ShowRecovery(context, *view);
  if (!view->done) {
    context.out() << "\nnothing was changed"
                  << (view->begun ? "; an earlier command has begun this recovery, which must be finished" : "")
                  << ". If the given-up members are gone forever, repeat the command with --force\n";
    return ExitCode::kOk;
  }
  context.out() << "\nthe survivors are cluster " << absl::StrCat(absl::Hex(view->cluster, absl::kZeroPad16))
                << " now, cluster state version " << view->state_version
                << "; each restarts by itself. The cluster refuses contexts of earlier reads: read again\n";
  if (!view->unconfirmed.empty()) {
    context.Say(absl::StrCat("not confirmed by ", absl::StrJoin(view->unconfirmed, ", "),
                             ": joins once it meets the others; make sure that it runs"));
  }
  return ExitCode::kOk;
}

// A usage error, or empty.
std::string Misuse(const ClusterFlags& flags) {
  const bool alone = flags.action == "recover" || flags.action == "bootstrap" || flags.action == "autoscale" ||
                     flags.action == "acknowledge-loss";
  if (!alone || flags.arguments.empty()) return "";
  return absl::StrCat("'cluster ", flags.action, "' takes no argument '", flags.arguments[0], "'");
}

}  // namespace

void DeclareClusterCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<ClusterFlags>();
  CLI::App* command =
      app.add_subcommand("cluster", "Manage membership, rebalancing, recovery, upgrades and autoscaling");
  std::vector<std::string> actions = TopologyActions();
  actions.insert(actions.end(), {"acknowledge-loss", "autoscale", "bootstrap", "recover", "upgrade"});
  command
      ->add_option("ACTION", flags->action,
                   "What to do. acknowledge-loss ends the members' reports of lost partitions, and changes no data")
      ->required()
      ->check(CLI::IsMember(actions));
  command->add_option(
      "ARGUMENT", flags->arguments,
      "commit: the number of the plan. weight, zone, leave, stay, remove, replace: the member's name. "
      "weight, zone: also the new one. replace: also the new member that takes over. upgrade: hold, resume or finish; "
      "without one of these it shows how far the upgrade is");
  command
      ->add_option("--without", flags->without,
                   "bootstrap: a first member that never starts, so that the others needn't wait for it; it must not "
                   "have started before")
      ->type_name("NAME")
      ->allow_extra_args(false);
  command
      ->add_option("--survivor", flags->survivors,
                   "recover: a surviving member of a cluster whose majority is gone forever; by default all that "
                   "answer")
      ->type_name("NAME")
      ->allow_extra_args(false);
  command->add_flag("--force", flags->force,
                    "recover: make the survivors a new cluster, to which the others can never return. Without it, only "
                    "show the effect. commit: although the plan breaks rules. remove, replace: the member is lost for "
                    "good, and what only it holds is given up");
  command->add_flag("--wait", flags->wait, "commit, abort, resume: wait until nothing moves any more");
  AddAutoscaleOptions(*command, &flags->autoscale);
  command->callback([&chosen, flags] {
    chosen = [flags](Context& context) {
      if (std::string misuse = Misuse(*flags); !misuse.empty()) return context.UsageError(misuse);
      if (flags->action == "recover") return Recover(context, *flags);
      if (flags->action == "bootstrap") return Bootstrap(context, *flags);
      if (flags->action == "autoscale") return RunAutoscale(context, flags->autoscale);
      if (flags->action == "acknowledge-loss") return RunAcknowledgeLoss(context);
      if (flags->action == "upgrade") return RunUpgrade(context, flags->arguments);
      return RunTopology(context, {flags->action, flags->arguments, flags->force, flags->wait});
    };
  });
}

}  // namespace henge::cli
