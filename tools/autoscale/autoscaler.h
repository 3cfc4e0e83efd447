// Adds and removes nodes, one at a time: from looks at the cluster to the next step.
//
// Pure: no clock, no input and no output. The owner looks at the cluster again and again, does the step that Look
// returns, and tells the result to Done. It makes the journal durable before each step, and starts again from it after
// a crash. So each change calls the scale command at most once, whatever happens.
//
// The effect of the command is judged by the cluster alone, never by its exit status. If the effect is not the one that
// was asked for, the autoscaler stops: it changes nothing more until an operator has cleared the journal.
//
// Before a change it puts a claim into the cluster state, and withdraws it afterwards. The cluster orders the claims,
// and only the oldest one counts. So of several autoscalers only one changes the cluster at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/time.h"
#include "tools/autoscale/cluster_look.h"
#include "tools/autoscale/journal.h"
#include "tools/autoscale/load_meter.h"
#include "tools/autoscale/policy.h"
#include "tools/autoscale/verdict.h"

namespace henge::autoscale {

struct Step {
  enum class Action : uint8_t {
    kNone,     // wait for the next look
    kAddNode,  // call the scale command: it starts `node`
    kEndNode,  // call it: it ends `node`
    kLeave,    // tell the member `node` to leave
    kStay,     // take that back
    kCommit,   // commit the plan `plan`
    kAbort,    // turn the moves back
    kClaim,    // put `claim` into the cluster state
    kRelease,  // take it out
  };
  Action action = Action::kNone;
  std::string node;
  uint64_t plan = 0;
  std::string claim;
};

class Autoscaler {
 public:
  // `policy` has passed CheckPolicy. `journal` is what an earlier run has left, or empty. `claim` is a name that no
  // other process uses. Without one the autoscaler claims nothing, so its steps may only be shown.
  Autoscaler(Policy policy, Journal journal, MonotonicTime now, std::string claim = "");

  Step Look(const ClusterLook& look, MonotonicTime now);
  // `result`: the version of the cluster state that an order has made; of the scale command any number.
  void Done(const Step& step, const absl::StatusOr<uint64_t>& result, MonotonicTime now);

  const Journal& journal() const { return journal_; }
  // An operator has changed the journal: it is not stopped any more.
  void Clear(MonotonicTime now);

  // The change whose node is to end, so that the next look can tell whether it still answers. Null: none.
  const Change* ending() const;
  // Of the last look, unless a change is under way or the load is not measured yet.
  const std::optional<Verdict>& verdict() const { return verdict_; }
  const std::optional<Load>& load() const { return load_; }
  // Of the last look: members that joined during a change or soon after it, although the autoscaler asked for none of
  // them. The scale command may have started several nodes. No further change follows until an operator has looked.
  const std::vector<std::string>& unasked() const { return unasked_; }
  // A line for people if there is anything new since the last call; else empty.
  std::string TakeNews() { return std::exchange(news_, ""); }

 private:
  Step Decide(const ClusterLook& look, MonotonicTime now);
  // The claim of another autoscaler that goes first, or empty. When that one has ended, the cool-down begins here too.
  std::string WatchRival(const ClusterLook& look, MonotonicTime now);
  // Null if the cluster has no claim of this autoscaler.
  const std::string* OwnClaimIn(const ClusterLook& look) const;
  bool HasRival(const ClusterLook& look) const {
    return !look.claims.empty() && OwnClaimIn(look) != &look.claims.front();
  }
  Step Release(const ClusterLook& look);
  Step BeginGrowth(const ClusterLook& look);
  Step BeginLeave(const ClusterLook& look);
  Step GoOn(const ClusterLook& look, MonotonicTime now);
  Step AwaitNode(const ClusterLook& look, MonotonicTime now);
  Step PlanGrowth(const ClusterLook& look, MonotonicTime now);
  Step AwaitData(const ClusterLook& look, MonotonicTime now);
  Step PlanLeave(const ClusterLook& look, MonotonicTime now);
  Step AwaitLeave(const ClusterLook& look, MonotonicTime now);
  void ReturnIfOverloaded(const ClusterLook& look, MonotonicTime now);
  Step Return(const ClusterLook& look, MonotonicTime now);
  Step CallToEnd(const ClusterLook& look);
  Step AwaitEnd(const ClusterLook& look, MonotonicTime now);

  std::vector<std::string> FindUnasked(const ClusterLook& look, MonotonicTime now) const;
  void Enter(Change::Stage stage, MonotonicTime now);
  bool IsOverdue(MonotonicTime now) const { return now - since_ > policy_.patience; }
  // Ends the change, and releases its claim.
  Step Finish(const ClusterLook& look, MonotonicTime now);
  // These return kNone.
  Step Stop(std::string why);
  Step StopForUnasked();
  // Tells what the change waits for, and who has joined unasked.
  Step Wait(std::string topic, std::string text);
  // `topic` tells whether the text is news: numbers in it may change with each look.
  Step Tell(const std::string& topic, std::string text);

  const Policy policy_;
  const std::string claim_;
  Journal journal_;
  bool had_rival_ = false;  // at the last look that asked
  MonotonicTime since_;     // when the stage began, or the scale command returned, or this process started
  uint64_t seen_ = 0;       // the newest version of the cluster state in a look
  LoadMeter meter_;
  std::optional<Load> load_;
  std::optional<Verdict> verdict_;
  std::vector<std::string> unasked_;
  std::string refusal_;  // why a plan was not committed; the leaver is told to stay
  // Whether an earlier order to leave may still come through: it got no clear answer, or this process didn't hear it.
  bool leave_in_doubt_ = true;
  std::string topic_;
  std::string news_;
};

}  // namespace henge::autoscale
