#include "tools/cli/cluster/topology_command.h"

#include <CLI/App.hpp>
#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "core/model/ring/replica_count.h"
#include "henge/admin.h"
#include "tools/cli/cluster/join_guide.h"
#include "tools/cli/cluster/move_progress.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/command_tree.h"
#include "tools/cli/common/plan_versions.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

struct TopologyCommand {
  std::string action;
  std::vector<std::string> arguments;  // what follows the action
  bool force = false;
  bool wait = false;    // until nothing moves
  bool splits = false;  // the order is for them, and not for the moves
};

struct TopologyArgument {
  const char* name = nullptr;
  const char* help = nullptr;
};

struct TopologyRow {
  const char* action;
  const char* help;
  TopologyArgument arguments[2] = {};
  bool waits = false;
  const char* force = nullptr;   // the help of that flag
  const char* splits = nullptr;  // likewise
};

constexpr TopologyArgument kMemberArgument = {"NAME", "The member"};
constexpr char kForceLoss[] = "The member is lost for good, and what only it holds is given up";
constexpr TopologyRow kTopologyRows[] = {
    {"plan", "Show what would move after the staged changes, and the number of that plan"},
    {"commit",
     "Begin the moves of a plan",
     {{"PLAN", "The number that 'henge cluster plan' shows"}},
     true,
     "Although the plan breaks rules"},
    {"status", "Show how far the moves are"},
    {"wait", "Wait until nothing moves any more"},
    {"pause", "Make no further copies for now", {}, false, nullptr, "Pause the splits of tablets instead"},
    {"resume", "Go on with paused moves", {}, true, nullptr, "Resume the splits of tablets instead"},
    {"abort", "Turn the moves back", {}, true},
    {"join", "Tell how to start a node that becomes a member"},
    {"weight", "Stage another share of the data for a member", {kMemberArgument, {"WEIGHT", "A whole number from 1"}}},
    {"zone", "Stage another zone for a member", {kMemberArgument, {"ZONE", "The zone; empty for none"}}},
    {"replicas", "Stage another number of copies for each key", {{"N", "A whole number from 1 to 7"}}},
    {"leave", "Stage that a member gives its data away, and leaves", {kMemberArgument}},
    {"stay", "Take back that a member is to leave", {kMemberArgument}},
    {"remove", "Remove a member that is gone", {kMemberArgument}, false, kForceLoss},
    {"replace",
     "Let a new member take over from another",
     {{"OLD", "The member that goes"}, {"NEW", "The member that takes over"}},
     false,
     kForceLoss},
};

Json JsonOfPlan(const PlanView& plan) {
  Json members = Json::array();
  for (const PlanView::OfMember& member : plan.members) {
    members.push_back({{"name", member.name},
                       {"status", member.status},
                       {"zone", member.zone},
                       {"weight", member.weight},
                       {"partitions_before", member.owned_before},
                       {"partitions_after", member.owned_after},
                       {"gains", member.gains},
                       {"gives", member.gives},
                       {"gains_bytes", member.gains_bytes},
                       {"gives_bytes", member.gives_bytes},
                       {"data_bytes", member.data_bytes},
                       {"room_bytes", member.room_bytes},
                       {"holds_up", member.holds_up},
                       {"share", member.share_permille / 1000.0}});
  }
  Json json = JsonOfMoves(plan);
  json["plan"] = plan.state_version;
  json["refusal"] = plan.refusal;
  json["copies_planned"] = plan.copies;
  json["partitions_reordered"] = plan.reordered;
  json["copy_bytes"] = plan.copy_bytes;
  json["broken_rules"] = plan.broken_rules;
  json["unkept_rules"] = plan.unkept_rules;
  json["members"] = std::move(members);
  return json;
}

// It has not told of its disk: it is down, or has just started.
bool IsSilent(const PlanView::OfMember& member) { return member.data_bytes == 0 && member.room_bytes == 0; }

void ShowMembers(Context& context, const PlanView& plan) {
  using Align = Table::Align;
  Table table({{"MEMBER"},
               {"STATUS"},
               {"ZONE"},
               {"WEIGHT", Align::kRight},
               {"SHARE", Align::kRight},
               {"OWNED", Align::kRight},
               {"AFTER", Align::kRight},
               {"GAINS", Align::kRight},
               {"GIVES", Align::kRight},
               {"GAINS ~", Align::kRight},
               {"GIVES ~", Align::kRight},
               {"ROOM", Align::kRight}});
  for (const PlanView::OfMember& member : plan.members) {
    table.AddRow({member.name, member.status, member.zone.empty() ? "-" : member.zone, absl::StrCat(member.weight),
                  absl::StrCat(member.share_permille / 10, ".", member.share_permille % 10, " %"),
                  absl::StrCat(member.owned_before), absl::StrCat(member.owned_after), absl::StrCat(member.gains),
                  absl::StrCat(member.gives), HumanBytes(member.gains_bytes), HumanBytes(member.gives_bytes),
                  IsSilent(member) ? "-" : HumanBytes(member.room_bytes)});
  }
  table.Print(context.out());
}

// The copies of partitions that lie in one zone.
struct ZoneCopies {
  std::string name;
  uint32_t before = 0;
  uint32_t after = 0;
};

// A member without a zone is one of its own, under the member's name.
std::vector<ZoneCopies> CopiesByZone(const PlanView& plan) {
  std::vector<ZoneCopies> zones;
  for (const PlanView::OfMember& member : plan.members) {
    if (member.owned_before + member.owned_after == 0) continue;
    const std::string name = member.zone.empty() ? absl::StrCat("- (", member.name, ")") : member.zone;
    auto zone = std::find_if(zones.begin(), zones.end(), [&name](const ZoneCopies& z) { return z.name == name; });
    if (zone == zones.end()) zone = zones.insert(zone, ZoneCopies{.name = name});
    zone->before += member.owned_before;
    zone->after += member.owned_after;
  }
  return zones;
}

void ShowZones(Context& context, const PlanView& plan) {
  const bool any = std::any_of(plan.members.begin(), plan.members.end(),
                               [](const PlanView::OfMember& member) { return !member.zone.empty(); });
  if (!any) return;  // each member is a zone, and has its row already
  Table table({{"ZONE"}, {"COPIES", Table::Align::kRight}, {"AFTER", Table::Align::kRight}});
  for (const ZoneCopies& zone : CopiesByZone(plan)) {
    table.AddRow({zone.name, absl::StrCat(zone.before), absl::StrCat(zone.after)});
  }
  context.out() << '\n';
  table.Print(context.out());
}

std::string HoldUpText(const PlanView::OfMember& member) {
  return absl::StrCat(member.name, " is down: ", member.holds_up, member.holds_up == 1 ? " partition" : " partitions",
                      " of this plan would wait for it, and no other plan could begin before it is back. Start it "
                      "first. If it is lost, 'henge cluster remove ",
                      member.name, "' says what its removal gives up");
}

// What a plan does that changes anything.
std::string EffectText(const PlanView& plan) {
  uint64_t gained = 0;
  uint64_t given = 0;
  for (const PlanView::OfMember& member : plan.members) {
    gained += member.gains_bytes;
    given += member.gives_bytes;
  }
  if (plan.copies > 0) return absl::StrCat(plan.copies, " copies of partitions would move, about ", HumanBytes(gained));
  if (!plan.other_replicas.empty())
    return absl::StrCat("no data would be copied, and about ", HumanBytes(given), " would be deleted");
  return absl::StrCat("no data would be copied, but ", plan.reordered,
                      plan.reordered == 1 ? " partition" : " partitions", " would get another first owner");
}

ExitCode ShowPlan(Context& context) {
  const auto plan = GetPlan(context.flags().endpoints, context.ForAdmin());
  if (!plan.ok()) return context.Fail(plan.status());
  if (context.output() == Output::kJson) context.out() << PrettyJson(JsonOfPlan(*plan)) << '\n';
  if (!plan->refusal.empty() && !AnythingMoves(*plan)) {
    return context.Fail(absl::FailedPreconditionError(absl::StrCat("there is no plan: ", plan->refusal)));
  }
  if (context.output() == Output::kJson) return ExitCode::kOk;
  if (AnythingMoves(*plan)) {
    ShowMoves(context, *plan);
    return ExitCode::kOk;
  }
  ShowMembers(context, *plan);
  ShowZones(context, *plan);
  for (const std::string& rule : plan->broken_rules) context.out() << "\nbreaks a rule: " << rule << '\n';
  for (const std::string& rule : plan->unkept_rules) context.out() << "\nnote: " << rule << '\n';
  if (plan->copies == 0 && plan->reordered == 0 && plan->other_replicas.empty()) {
    context.out() << "\nthe data lies where it should: nothing would move\n";
    return ExitCode::kOk;
  }
  for (const PlanView::OfMember& member : plan->members) {
    if (member.holds_up > 0) context.out() << '\n' << HoldUpText(member) << '\n';
  }
  if (!plan->other_replicas.empty()) {
    context.out() << "\nthe number of copies would be " << plan->replicas << "; now "
                  << ReplicasText(plan->other_replicas) << '\n';
  }
  context.out() << '\n'
                << EffectText(*plan) << ". To do it: henge cluster commit " << plan->state_version
                << (plan->broken_rules.empty() ? "" : " --force") << '\n';
  return ExitCode::kOk;
}

ExitCode ShowStatus(Context& context) {
  const auto plan = GetPlan(context.flags().endpoints, context.ForAdmin());
  if (!plan.ok()) return context.Fail(plan.status());
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson(JsonOfMoves(*plan)) << '\n';
  } else {
    ShowMoves(context, *plan);
  }
  return ExitCode::kOk;
}

// The order that `command` stands for, or why it stands for none.
absl::StatusOr<TopologyOrder> OrderOf(const TopologyCommand& command) {
  using Action = TopologyOrder::Action;
  const std::vector<std::string>& words = command.arguments;
  TopologyOrder order{.force = command.force};
  if (command.splits) {
    order.action = command.action == "pause" ? Action::kPauseSplits : Action::kResumeSplits;
    return order;
  }
  if (words.empty()) {
    order.action = command.action == "abort"   ? Action::kAbort
                   : command.action == "pause" ? Action::kPause
                                               : Action::kResume;
    return order;
  }
  if (command.action == "commit") {
    order.action = Action::kCommit;
    if (absl::SimpleAtoi(words[0], &order.planned)) return order;
    return absl::InvalidArgumentError(absl::StrCat("'", words[0], "' is not a plan number"));
  }
  if (command.action == "replicas") {
    order.action = Action::kSetReplicas;
    if (absl::SimpleAtoi(words[0], &order.replicas)) return order;
    return absl::InvalidArgumentError(
        absl::StrCat("'", words[0], "' is not a number of copies: give a whole number from 1 to ", kReplicasMax));
  }
  order.name = words[0];
  if (command.action == "remove" || command.action == "replace") {
    order.action = command.action == "remove" ? Action::kRemove : Action::kReplace;
    if (words.size() > 1) order.successor = words[1];
    return order;
  }
  order.action = command.action == "leave" ? Action::kLeave : command.action == "stay" ? Action::kStay : Action::kSet;
  if (command.action == "zone") order.zone = words[1];
  if (command.action == "weight") {
    uint32_t weight = 0;
    if (!absl::SimpleAtoi(words[1], &weight)) {
      return absl::InvalidArgumentError(absl::StrCat("'", words[1], "' is not a weight: give a whole number from 1"));
    }
    order.weight = weight;
  }
  return order;
}

// The members of the plan that `order` commits. Empty for other orders, and if it is not the present plan.
std::vector<PlanView::OfMember> PlannedBy(const Context& context, const TopologyOrder& order) {
  if (order.action != TopologyOrder::Action::kCommit) return {};
  absl::StatusOr<PlanView> plan = GetPlan(context.flags().endpoints, context.ForAdmin());
  if (!plan.ok() || !IsPlanOf(*plan, order.planned)) return {};
  return std::move(plan->members);
}

std::string DoneText(const TopologyCommand& command) {
  const std::vector<std::string>& words = command.arguments;
  const char* const look = "; 'henge cluster status' shows how far they are";
  if (command.splits)
    return command.action == "pause" ? "no tablet splits until 'henge cluster resume --splits'" : "tablets split again";
  if (command.action == "commit") return absl::StrCat("the moves have begun", look);
  if (command.action == "abort") {
    return absl::StrCat("the moves turn back", look,
                        ". A member that was to leave does so with the next plan, unless 'henge cluster stay NAME' "
                        "keeps it. A staged weight, zone or number of copies stays staged, too");
  }
  if (command.action == "pause") return "the moves make no further copies until 'henge cluster resume'";
  if (command.action == "resume") return absl::StrCat("the moves go on", look);
  if (command.action == "replace") {
    return absl::StrCat(
        words[1], " takes over from ", words[0], "; 'henge cluster status' shows how far it is",
        command.force ? ". If data was moving before, some copies may still be missing then: see 'henge cluster plan'"
                      : "");
  }
  if (command.action == "remove") {
    return absl::StrCat(words[0],
                        " is no member any more; 'henge cluster plan' shows how its partitions get a new copy");
  }
  const std::string what = command.action == "replicas" ? absl::StrCat("the number of copies is to be ", words[0])
                           : command.action == "leave"  ? absl::StrCat(words[0], " is to leave")
                           : command.action == "stay"   ? absl::StrCat(words[0], " stays")
                                                        : absl::StrCat("the ", command.action, " of ", words[0], " is ",
                                                                     words[1].empty() ? "none" : words[1]);
  return absl::StrCat(what, "; nothing moves until you commit: see 'henge cluster plan'");
}

ExitCode RunTopology(Context& context, const TopologyCommand& command) {
  if (command.action == "plan" || command.action == "status" || command.action == "wait") {
    if (const absl::Status one = CheckOneCluster(context); !one.ok()) return context.Fail(one);
  }
  if (command.action == "plan") return ShowPlan(context);
  if (command.action == "status") return ShowStatus(context);
  if (command.action == "wait") return WaitForMoves(context);
  if (command.action == "join") return ShowJoinGuide(context);
  if (command.splits && command.wait) return context.UsageError("--wait is for moves: 'henge status' shows the splits");
  const absl::StatusOr<TopologyOrder> order = OrderOf(command);
  if (!order.ok()) return context.Fail(order.status());
  const std::vector<PlanView::OfMember> planned =
      command.wait ? PlannedBy(context, *order) : std::vector<PlanView::OfMember>();
  const auto version = ChangeTopology(context.flags().endpoints, *order, context.ForAdmin());
  if (!version.ok()) return context.Fail(version.status());
  if (command.wait) return WaitForMoves(context, *version, planned);
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson({{"state_version", *version}}) << '\n';
  } else {
    context.out() << DoneText(command) << '\n';
  }
  return ExitCode::kOk;
}

}  // namespace

void DeclareTopologyCommands(CLI::App& cluster, Action& chosen) {
  for (const TopologyRow& row : kTopologyRows) {
    auto flags = std::make_shared<TopologyCommand>(TopologyCommand{.action = row.action});
    CLI::App& command = AddSubcommand(cluster, row.action, row.help, chosen,
                                      [flags](Context& context) { return RunTopology(context, *flags); });
    flags->arguments.resize(row.arguments[0].name == nullptr ? 0 : row.arguments[1].name == nullptr ? 1 : 2);
    for (size_t i = 0; i < flags->arguments.size(); ++i) {
      command.add_option(row.arguments[i].name, flags->arguments[i], row.arguments[i].help)->required();
    }
    if (row.waits) command.add_flag("--wait", flags->wait, "Wait until nothing moves any more");
    if (row.force != nullptr) command.add_flag("--force", flags->force, row.force);
    if (row.splits != nullptr) command.add_flag("--splits", flags->splits, row.splits);
  }
}

}  // namespace henge::cli
