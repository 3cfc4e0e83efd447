#include "tools/autoscale/autoscaler.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tools/autoscale/others_changes.h"

namespace henge::autoscale {
namespace {

using Action = Step::Action;
using Stage = Change::Stage;
using Status = NodeLook::Status;

// One above the highest number in use: a name never points to a machine that was lost.
std::string NextName(const ClusterLook& look, const Policy& policy) {
  uint32_t highest = 0;
  for (const NodeLook& node : look.nodes) highest = std::max(highest, NumberInName(policy, node.name).value_or(0));
  return absl::StrCat(policy.name_prefix, highest + 1);
}

uint32_t NewestIdIn(const ClusterLook& look) {
  uint32_t newest = 0;
  for (const NodeLook& node : look.nodes) newest = std::max(newest, node.id);
  return newest;
}

// Whether the scale command was called to add a node that has joined by now.
bool HasJoined(const std::optional<Change>& change, const ClusterLook& look) {
  if (!change || !change->grows || change->stage != Stage::kCalled) return false;
  const NodeLook* node = look.Find(change->node);
  return node != nullptr && node->status == Status::kMember && node->answers();
}

std::string TopicOf(const Verdict& verdict) {
  std::string topic = NameOf(verdict.wish);
  for (const Hold& hold : verdict.holds) absl::StrAppend(&topic, " ", hold.rule);
  return topic;
}

std::string Explain(const Verdict& verdict, const Load& load) {
  std::string text = verdict.wish == Wish::kStay   ? "the number of nodes is right: "
                     : verdict.wish == Wish::kGrow ? "another node is needed: "
                                                   : "one node can be removed: ";
  absl::StrAppend(&text, verdict.why, " (", TextOf(load), ")");
  for (const Hold& hold : verdict.holds) absl::StrAppend(&text, "; blocked by ", hold.rule, ": ", hold.text);
  return text;
}

}  // namespace

Autoscaler::Autoscaler(Policy policy, Journal journal, MonotonicTime now, std::string claim)
    : policy_(std::move(policy)),
      claim_(std::move(claim)),
      journal_(std::move(journal)),
      since_(now),
      meter_(policy_.window, policy_.cores) {}

const Change* Autoscaler::ending() const {
  const bool ends = journal_.change && !journal_.change->grows && journal_.change->stage == Stage::kCalled;
  return ends ? &*journal_.change : nullptr;
}

void Autoscaler::Clear(MonotonicTime now) {
  journal_.DropChange();
  since_ = now;
  meter_.Forget();
  Tell("cleared", "the stop was cleared: the autoscaler goes on");
}

Step Autoscaler::Look(const ClusterLook& look, MonotonicTime now) {
  // A node that lags behind would have the last order repeated, or miss a member that has joined.
  if (look.version < std::max(journal_.version, seen_)) return {};
  seen_ = look.version;
  load_.reset();
  verdict_.reset();
  // An operator may write a journal that is stopped.
  if (journal_.stopped.empty()) {
    journal_.settled = SettledIn(look, journal_.settled);
    // Another autoscaler has asked for the nodes that come now.
    if (!journal_.change && HasRival(look)) journal_.newest.reset();
  }
  unasked_ = FindUnasked(look, now);
  if (!journal_.stopped.empty()) {
    return HasJoined(journal_.change, look)
               ? Tell("late", absl::StrCat("stopped: ", journal_.stopped, ". ", journal_.change->node,
                                           " is a member by now: once the stop is cleared, it is used if a node is "
                                           "needed"))
               : Tell("stopped", absl::StrCat("stopped: ", journal_.stopped));
  }
  if (journal_.change) return GoOn(look, now);
  return unasked_.empty() ? Decide(look, now) : StopForUnasked();
}

std::vector<std::string> Autoscaler::FindUnasked(const ClusterLook& look, MonotonicTime now) const {
  std::vector<std::string> names;
  const std::optional<Change>& change = journal_.change;
  const bool rests = !change && journal_.stopped.empty();
  // A node that the last call has started may take so long to join.
  const bool over = rests && journal_.changed && now - *journal_.changed > policy_.patience;
  if (!journal_.newest || over) return names;
  for (const NodeLook& node : look.nodes) {
    const bool asked = change && change->grows && node.name == change->node;
    if (node.id > *journal_.newest && !asked) names.push_back(node.name);
  }
  return names;
}

Step Autoscaler::Decide(const ClusterLook& look, MonotonicTime now) {
  Past past{.slow = journal_.slow, .rival = WatchRival(look, now)};
  past.returned = journal_.returned;
  meter_.Add(look, now);
  load_ = meter_.load();
  if (!load_) {
    Tell("measure", absl::StrCat("measures the load for ", TextOf(meter_.missing())));
    return Release(look);
  }
  if (journal_.changed) past.since_change = now - *journal_.changed;
  verdict_ = Judge(policy_, *load_, look, past);
  Tell(TopicOf(*verdict_), Explain(*verdict_, *load_));
  if (verdict_->wish == Wish::kStay || !verdict_->holds.empty()) return Release(look);
  // The look after the claim shows who was first, and all that an earlier holder has changed.
  if (!claim_.empty() && OwnClaimIn(look) == nullptr) {
    journal_.claim = claim_;
    return {.action = Action::kClaim, .claim = claim_};
  }
  if (!claim_.empty()) journal_.claim = *OwnClaimIn(look);
  since_ = now;
  journal_.returned = false;
  journal_.newest = NewestIdIn(look);
  return verdict_->wish == Wish::kGrow ? BeginGrowth(look) : BeginLeave(look);
}

const std::string* Autoscaler::OwnClaimIn(const ClusterLook& look) const {
  const auto own = std::find_if(look.claims.begin(), look.claims.end(), [this](const std::string& claim) {
    return claim == claim_ || claim == journal_.claim;
  });
  return own == look.claims.end() ? nullptr : &*own;
}

std::string Autoscaler::WatchRival(const ClusterLook& look, MonotonicTime now) {
  const bool has_rival = HasRival(look);
  if (std::exchange(had_rival_, has_rival) && !has_rival) {
    journal_.changed = now;
    journal_.returned = false;
    meter_.Forget();
  }
  return has_rival ? look.claims.front() : "";
}

Step Autoscaler::Release(const ClusterLook& look) {
  if (claim_.empty()) return {};
  if (const std::string* own = OwnClaimIn(look); own != nullptr) return {.action = Action::kRelease, .claim = *own};
  journal_.claim.clear();
  return {};
}

Step Autoscaler::BeginGrowth(const ClusterLook& look) {
  if (verdict_->slowed) journal_.slow = verdict_->slowed;
  const auto idle = std::find_if(look.nodes.begin(), look.nodes.end(),
                                 [](const NodeLook& node) { return node.IsIdle() && node.answers(); });
  if (idle != look.nodes.end()) {
    journal_.change = Change{.grows = true, .stage = Stage::kPlanned, .node = idle->name};
    if (!StagedBeside(look, journal_.settled, idle->name).empty()) return {};  // the next look tells of it
    return {.action = Action::kCommit, .node = idle->name, .plan = look.version};
  }
  const std::string name = NextName(look, policy_);
  journal_.change = Change{.grows = true, .stage = Stage::kCalled, .node = name};
  return {.action = Action::kAddNode, .node = name};
}

Step Autoscaler::GoOn(const ClusterLook& look, MonotonicTime now) {
  const Change& change = *journal_.change;
  if (!change.grows && change.stage < Stage::kCalled) ReturnIfOverloaded(look, now);
  // A return and the wait for a process go on meanwhile.
  if (look.paused && change.stage != Stage::kReturning && change.stage != Stage::kCalled) {
    since_ = now;
    return Wait("paused", absl::StrCat(change.node, change.grows ? " is to get data" : " is to leave", ", but ",
                                       kMovesArePaused));
  }
  switch (change.stage) {
    case Stage::kChosen:
    case Stage::kPlanned:
      return change.grows ? PlanGrowth(look, now) : PlanLeave(look, now);
    case Stage::kMoving:
      return change.grows ? AwaitData(look, now) : AwaitLeave(look, now);
    case Stage::kCalled:
      return change.grows ? AwaitNode(look, now) : AwaitEnd(look, now);
    case Stage::kReturning:
      return Return(look, now);
  }
  return {};
}

Step Autoscaler::AwaitNode(const ClusterLook& look, MonotonicTime now) {
  const Change& change = *journal_.change;
  const NodeLook* node = look.Find(change.node);
  if (node != nullptr && node->status == Status::kMember && node->answers()) {
    Enter(Stage::kPlanned, now);
    return PlanGrowth(look, now);
  }
  if (!IsOverdue(now)) return Wait("join", absl::StrCat("waits for ", change.node, " to join"));
  const std::string began = absl::StrCat(TextOf(policy_.patience), " after the scale command has ended, ", change.node);
  if (node != nullptr) {
    return Stop(absl::StrCat(began, node->status == Status::kJoining
                                        ? " has joined, but the others don't reach it: check its peer address"
                                        : " is a member, but doesn't answer: look at its log"));
  }
  if (unasked_.empty()) return Stop(absl::StrCat(began, " is no member yet: look at its log, and at the command's"));
  return Stop(absl::StrCat(began, " is no member, but ", absl::StrJoin(unasked_, ", "),
                           " is: the command must start the node that it is told, under that name"));
}

Step Autoscaler::PlanGrowth(const ClusterLook& look, MonotonicTime now) {
  const std::string& name = journal_.change->node;
  const NodeLook* node = look.Find(name);
  if (node == nullptr || node->status != Status::kMember) {
    return Stop(absl::StrCat(name, " is to get data, but somebody else has told it to leave"));
  }
  if (node->owns) {
    Enter(Stage::kMoving, now);
    return AwaitData(look, now);
  }
  if (!unasked_.empty()) return StopForUnasked();  // the plan would give them data, too
  if (look.moving > 0) {                           // by a plan that was made before it joined
    since_ = now;
    return Tell("other-moves", absl::StrCat(name, " gets its data after the moves that somebody else has begun"));
  }
  if (std::string staged = StagedBeside(look, journal_.settled, name); !staged.empty()) {
    since_ = now;
    return Tell("staged-change", std::move(staged));
  }
  if (!node->answers()) {
    if (IsOverdue(now)) return Stop(absl::StrCat(name, " has joined, but no longer answers: look at its log"));
    return Tell("silent", absl::StrCat(name, " has joined, and gets data once it answers again"));
  }
  if (!look.broken_rules.empty()) {
    return Stop(absl::StrCat("the plan that gives ", name, " its data breaks a rule: ",
                             absl::StrJoin(look.broken_rules, "; "), ". Fix that, or commit the plan with --force"));
  }
  if (look.copies_planned > 0) return {.action = Action::kCommit, .node = name, .plan = look.version};
  if (IsOverdue(now)) return Stop(absl::StrCat("no plan gives ", name, " any data: see 'henge cluster plan'"));
  return {};
}

Step Autoscaler::AwaitData(const ClusterLook& look, MonotonicTime now) {
  const std::string& name = journal_.change->node;
  if (look.moving > 0) return Wait("data", absl::StrCat(name, " gets its data: see 'henge cluster status'"));
  const NodeLook* node = look.Find(name);
  if (node != nullptr && node->owns) return Finish(look, now);
  return Stop(absl::StrCat("somebody else has turned back the moves that were to give ", name, " its data"));
}

void Autoscaler::Enter(Stage stage, MonotonicTime now) {
  journal_.change->stage = stage;
  since_ = now;
}

Step Autoscaler::Finish(const ClusterLook& look, MonotonicTime now) {
  journal_.changed = now;
  if (!unasked_.empty()) return StopForUnasked();
  const Change change = *journal_.change;
  journal_.change.reset();
  journal_.newest = NewestIdIn(look);
  meter_.Forget();
  const char* const end = change.grows                        ? " has its data"
                          : change.stage == Stage::kReturning ? " has stayed"
                                                              : " has left and ended";
  Tell("done", absl::StrCat(change.node, end, ": the cluster has ", look.nodes.size(), " nodes"));
  return Release(look);
}

Step Autoscaler::Stop(std::string why) {
  journal_.stopped = std::move(why);
  return Tell("stopped", absl::StrCat("stopped: ", journal_.stopped));
}

Step Autoscaler::StopForUnasked() {
  return Stop(absl::StrCat(CountUnasked(unasked_),
                           ". See whether the scale command starts several nodes, and whether another autoscaler runs. "
                           "Remove a node that you don't want: 'henge cluster leave ",
                           unasked_.front(), "'"));
}

Step Autoscaler::Wait(std::string topic, std::string text) {
  if (!unasked_.empty()) {
    absl::StrAppend(&topic, " ", absl::StrJoin(unasked_, " "));
    absl::StrAppend(&text, ". ", CountUnasked(unasked_), ". So the autoscaler stops after this change");
  }
  return Tell(topic, std::move(text));
}

Step Autoscaler::Tell(const std::string& topic, std::string text) {
  if (std::exchange(topic_, topic) != topic) news_ = std::move(text);
  return {};
}

void Autoscaler::Done(const Step& step, const absl::StatusOr<uint64_t>& result, MonotonicTime now) {
  const bool called = step.action == Action::kAddNode || step.action == Action::kEndNode;
  if (!result.ok()) {
    const std::string why(result.status().message());
    if (called) {
      Stop(absl::StrCat("the scale command was to ", step.action == Action::kAddNode ? "add " : "remove ", step.node,
                        ": ", why));
    } else if (step.action == Action::kLeave && absl::IsFailedPrecondition(result.status()) && !leave_in_doubt_) {
      // Nothing has changed. If another process was faster, it also calls the command that ends the node.
      journal_.DropChange();
      journal_.changed = now;
      meter_.Forget();
      Tell(absl::StrCat("refused ", why), absl::StrCat("gives up the removal of ", step.node, ": ", why));
    } else if (!absl::IsAborted(result.status())) {  // the state has moved on: the next look shows to where
      leave_in_doubt_ = leave_in_doubt_ || step.action == Action::kLeave;
      Tell(absl::StrCat("refused ", why), absl::StrCat("tries again: ", why));
    }
    return;
  }
  if (called) {
    since_ = now;
    return;
  }
  journal_.version = std::max(journal_.version, *result);
  if (journal_.change && journal_.change->stage == Stage::kReturning) return;
  if (step.action == Action::kLeave) Enter(Stage::kPlanned, now);
  if (step.action == Action::kCommit) Enter(Stage::kMoving, now);
  if (step.action == Action::kStay) Stop(refusal_);
}

}  // namespace henge::autoscale
