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
#include "tools/cli/common/command_tree.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

struct ClusterFlags {
  std::string step;
  std::vector<std::string> without;
  std::vector<std::string> survivors;
  bool force = false;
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

}  // namespace

void DeclareClusterCommand(CLI::App& app, Action& chosen) {
  auto flags = std::make_shared<ClusterFlags>();
  CLI::App& group =
      AddCommandGroup(app, "cluster", "Manage membership, rebalancing, recovery, upgrades and autoscaling");
  DeclareTopologyCommands(group, chosen);
  AddSubcommand(group, "acknowledge-loss", "End the members' reports of lost partitions; it changes no data", chosen,
                RunAcknowledgeLoss);
  AddAutoscaleOptions(AddSubcommand(group, "autoscale", "Add and remove nodes as the load asks for", chosen,
                                    [flags](Context& context) { return RunAutoscale(context, flags->autoscale); }),
                      &flags->autoscale);
  AddSubcommand(group, "bootstrap", "Let a new cluster begin without some of its first members", chosen,
                [flags](Context& context) { return Bootstrap(context, *flags); })
      .add_option("--without", flags->without, "A first member that has never started, and never will; several times")
      ->type_name("NAME")
      ->allow_extra_args(false);
  CLI::App& recover =
      AddSubcommand(group, "recover", "Go on with the survivors of a cluster whose majority is gone forever", chosen,
                    [flags](Context& context) { return Recover(context, *flags); });
  recover.add_option("--survivor", flags->survivors, "A surviving member; several times. By default all that answer")
      ->type_name("NAME")
      ->allow_extra_args(false);
  recover.add_flag(
      "--force", flags->force,
      "Make the survivors a new cluster, to which the others can never return. Without it, only show the effect");
  AddSubcommand(group, "upgrade", "Show how far an upgrade is, or decide when it ends", chosen,
                [flags](Context& context) { return RunUpgrade(context, flags->step); })
      .add_option("STEP", flags->step, "Keep the cluster version, let it rise after the delay, or raise it now")
      ->type_name("TEXT:{hold,resume,finish}");
}

}  // namespace henge::cli
