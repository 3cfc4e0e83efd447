// The steps by which the autoscaler removes a node, and turns back if the load rises meanwhile.
#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tools/autoscale/autoscaler.h"
#include "tools/autoscale/others_changes.h"

namespace henge::autoscale {
namespace {

using Action = Step::Action;
using Stage = Change::Stage;
using Status = NodeLook::Status;

std::vector<std::string> AnsweringIn(const ClusterLook& look) {
  std::vector<std::string> names;
  for (const NodeLook& node : look.nodes) {
    if (node.answers()) names.push_back(node.name);
  }
  return names;
}

// Those of `known` that are still members and no longer answer.
std::vector<std::string> SilentOf(const ClusterLook& look, const std::vector<std::string>& known) {
  std::vector<std::string> names;
  for (const std::string& name : known) {
    const NodeLook* node = look.Find(name);
    if (node != nullptr && !node->answers()) names.push_back(name);
  }
  return names;
}

}  // namespace

Step Autoscaler::BeginLeave(const ClusterLook& look) {
  const NodeLook* leaver = look.Find(verdict_->leaver);
  leave_in_doubt_ = false;
  journal_.change = Change{.stage = Stage::kChosen,
                           .node = leaver->name,
                           .address = leaver->address,
                           .store = leaver->store,
                           .requests = load_->requests * load_->nodes,
                           .settings = SettingsIn(look, leaver->name)};
  return {.action = Action::kLeave, .node = leaver->name};
}

Step Autoscaler::PlanLeave(const ClusterLook& look, MonotonicTime now) {
  const Change& change = *journal_.change;
  const NodeLook* node = look.Find(change.node);
  if (node == nullptr) return CallToEnd(look);
  if (node->status == Status::kMember) {
    if (change.stage == Stage::kChosen) return {.action = Action::kLeave, .node = change.node};
    return Stop(absl::StrCat(change.node, " was to leave, but somebody else has told it to stay"));
  }
  if (!node->owns || (look.moving > 0 && !node->owns_later)) {
    Enter(Stage::kMoving, now);
    return AwaitLeave(look, now);
  }
  if (look.moving > 0) {  // by a plan that was made before it was told to leave
    return Tell("other-moves",
                absl::StrCat(change.node, " gives its data away after the moves that somebody else has begun"));
  }
  if (!look.refusal.empty()) {
    refusal_ = absl::StrCat(change.node, " stays, because there is no plan without it: ", look.refusal);
    return {.action = Action::kStay, .node = change.node};
  }
  if (!unasked_.empty()) {  // the plan would give them the data
    refusal_ = absl::StrCat(change.node, " stays, because ", CountUnasked(unasked_));
    return {.action = Action::kStay, .node = change.node};
  }
  if (std::string staged = StagedBeside(look, journal_.settled, change.node); !staged.empty()) {
    return Tell("staged-change", std::move(staged));
  }
  if (!look.broken_rules.empty()) {
    refusal_ = absl::StrCat(
        change.node, " stays, because the plan without it breaks a rule: ", absl::StrJoin(look.broken_rules, "; "));
    return {.action = Action::kStay, .node = change.node};
  }
  if (look.copies_planned > 0) return {.action = Action::kCommit, .node = change.node, .plan = look.version};
  return Tell("no-plan", absl::StrCat("waits for a plan that takes the data of ", change.node));
}

Step Autoscaler::AwaitLeave(const ClusterLook& look, MonotonicTime now) {
  const std::string& name = journal_.change->node;
  const NodeLook* node = look.Find(name);
  if (node == nullptr) {
    since_ = now;
    return CallToEnd(look);
  }
  if (node->status == Status::kMember) {
    return Stop(absl::StrCat(name, " was to leave, but somebody else has told it to stay"));
  }
  if (look.moving == 0 && node->owns) {
    return Stop(absl::StrCat("somebody else has turned back the moves that were to take the data of ", name,
                             ", which still is to leave: 'henge cluster stay ", name, "' keeps it"));
  }
  return Wait("leave", absl::StrCat(name, " gives its data to the others: see 'henge cluster status'"));
}

Step Autoscaler::CallToEnd(const ClusterLook& look) {
  Change& change = *journal_.change;
  change.stage = Stage::kCalled;
  change.others = AnsweringIn(look);
  return {.action = Action::kEndNode, .node = change.node};
}

Step Autoscaler::AwaitEnd(const ClusterLook& look, MonotonicTime now) {
  const Change& change = *journal_.change;
  if (look.Find(change.node) != nullptr) {
    return Stop(absl::StrCat(change.node, " has left, and joined again instead of ending: does something restart it?"));
  }
  const std::vector<std::string> silent = SilentOf(look, change.others);
  if (!look.ending_answers && silent.empty()) return Finish(look, now);
  if (!IsOverdue(now)) return Wait("end", absl::StrCat("waits for the end of ", change.node));
  std::string why = absl::StrCat(TextOf(policy_.patience), " after the scale command was to end ", change.node, ", ");
  if (look.ending_answers) absl::StrAppend(&why, "that process still answers at ", change.address);
  if (look.ending_answers && !silent.empty()) absl::StrAppend(&why, ", and ");
  if (!silent.empty()) {
    absl::StrAppend(&why, absl::StrJoin(silent, ", "), " no longer answers: start it again if it was ended instead");
  }
  return Stop(why);
}

void Autoscaler::ReturnIfOverloaded(const ClusterLook& look, MonotonicTime now) {
  const Change& change = *journal_.change;
  const NodeLook* node = look.Find(change.node);
  meter_.Add(look, now);
  const std::optional<Load> load = meter_.load();
  const bool leaves = node != nullptr && node->status == Status::kLeaving;
  if (!load || !leaves || look.nodes.size() > policy_.nodes_max) return;
  const std::string why = WhyOverloaded(policy_, *load, change.requests);
  if (why.empty()) return;
  Enter(Stage::kReturning, now);
  Tell("return", absl::StrCat(change.node, " stays after all, because the load has risen: ", why));
}

Step Autoscaler::Return(const ClusterLook& look, MonotonicTime now) {
  const Change& change = *journal_.change;
  const NodeLook* node = look.Find(change.node);
  if (node == nullptr || node->status == Status::kRemoved) {  // too late: a new node has to come
    journal_.returned = true;
    Enter(Stage::kMoving, now);
    return AwaitLeave(look, now);
  }
  // First, so that the member isn't removed when its last move ends.
  if (node->status == Status::kLeaving) return {.action = Action::kStay, .node = change.node};
  if (look.moving > 0 && node->owns && !node->owns_later) return {.action = Action::kAbort, .node = change.node};
  if (look.paused) return Wait("paused", absl::StrCat(change.node, " is to get its data back, but ", kMovesArePaused));
  if (look.moving > 0 || node->status == Status::kJoining) {
    return Wait("returning", absl::StrCat(change.node, " gets its data back: see 'henge cluster status'"));
  }
  // Moves that had ended don't turn back. A plan does that, unless it would do more.
  const bool only_returns = SettingsIn(look, change.node) == change.settings && look.broken_rules.empty();
  if (look.copies_planned > 0 && only_returns && node->answers()) {
    return {.action = Action::kCommit, .node = change.node, .plan = look.version};
  }
  journal_.returned = true;
  return Finish(look, now);
}

}  // namespace henge::autoscale
