#include "tools/cli/cluster/move_progress.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "core/model/ring/replica_count.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/progress.h"

namespace henge::cli {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds kMovesPollInterval{1000};
constexpr milliseconds kMovesAnswerTimeMin{200};
constexpr milliseconds kMovesAnswerTimeMax{5000};
// Nodes may be away for so long while the command waits.
constexpr std::chrono::seconds kMovesPatience{60};
// A member leaves within seconds of its last move, unless it keeps hints for a member that is down.
constexpr std::chrono::seconds kDeparturePatience{30};
// The others then forget it at once. But if it is the node that answers, it lists itself as removed for good.
constexpr std::chrono::seconds kForgettingPatience{3};
constexpr milliseconds kDeparturePollInterval{300};

// The share of the copies whose records have come; 0 if nothing is known.
double ShareOf(const PlanView& plan) {
  if (plan.copies_begun <= plan.copies_left) return 0;
  return static_cast<double>(plan.copies_begun - plan.copies_left) / plan.copies_begun;
}

double SecondsOf(const PlanView& plan) { return std::chrono::duration<double>(plan.time).count(); }

uint64_t BytesPerSecond(const PlanView& plan) {
  if (plan.time.count() == 0) return 0;
  const auto copied = static_cast<double>(plan.copies_begun) * ShareOf(plan) * static_cast<double>(plan.copy_bytes);
  return static_cast<uint64_t>(copied / SecondsOf(plan));
}

// 0 if there is no pace yet. Nodes of release 0.2 make no estimate: then the average pace counts.
double SecondsLeft(const PlanView& plan) {
  if (plan.time_left.count() > 0) return std::chrono::duration<double>(plan.time_left).count();
  const double share = ShareOf(plan);
  return share > 0 ? std::max(1.0, SecondsOf(plan) * (1 - share) / share) : 0;
}

// Empty for nodes before release 0.4.
std::string PausedSince(const PlanView& plan) {
  if (plan.paused_for.count() == 0) return "";
  const absl::Time since = absl::Now() - absl::FromChrono(plan.paused_for);
  return absl::StrCat(plan.paused_longer ? " at least since " : " since ",
                      absl::FormatTime("%Y-%m-%d %H:%M:%S", since, absl::UTCTimeZone()), " UTC (",
                      HumanDuration(std::chrono::duration<double>(plan.paused_for).count()), ")");
}

std::string MovesText(const PlanView& plan) {
  std::string text = absl::StrCat(plan.planned + plan.copying + plan.ending, " partitions are moving: ", plan.planned,
                                  " have not begun, ", plan.copying, " are being copied, ", plan.ending,
                                  " have their new owners and give up the old copies");
  if (plan.paused > 0)
    absl::StrAppend(&text, "; ", plan.paused, " are paused", PausedSince(plan), ", see 'henge cluster resume'");
  return text;
}

// The reason why moves wait for an operator; empty if they don't.
std::string ObstacleOf(const PlanView& plan) {
  for (const PlanView::Wait& wait : plan.waits) {
    if (wait.partitions == 0) continue;
    if (wait.reason == "silent") return "a member is silent";
    if (wait.reason == "no-room") return "a disk is full";
  }
  return "";
}

// "25 % copied, about 5.0 MiB/s, 15 s left"; empty if nothing is to be copied.
std::string PaceText(const PlanView& plan) {
  if (plan.copies_begun == 0) return "";
  std::string text = absl::StrFormat("%.0f %% copied", std::min(ShareOf(plan), plan.copies_left > 0 ? 0.99 : 1) * 100);
  if (BytesPerSecond(plan) > 0) absl::StrAppend(&text, ", about ", HumanBytes(BytesPerSecond(plan)), "/s");
  if (plan.paused > 0) {
    absl::StrAppend(&text, ", paused");
  } else if (const std::string obstacle = ObstacleOf(plan); !obstacle.empty()) {
    absl::StrAppend(&text, ", ", obstacle);
  } else if (plan.copies_left == 0) {
    absl::StrAppend(&text, ", finishing");
  } else if (SecondsLeft(plan) > 0) {
    absl::StrAppend(&text, ", ", HumanDuration(SecondsLeft(plan)), " left");
  }
  return text;
}

// The same after a bar. It fits a terminal of 80 columns.
std::string PaceLine(const PlanView& plan) {
  const std::string pace = PaceText(plan);
  return pace.empty() ? "" : absl::StrCat(ProgressBar(ShareOf(plan)), " ", pace);
}

std::string WaitText(const PlanView& plan, const PlanView::Wait& wait) {
  if (wait.reason == "stopped") return StoppedLeaverText(wait.name);
  if (wait.reason == "silent" && wait.partitions == 0) {
    return absl::StrCat(wait.name,
                        " is leaving and owns nothing, but does not answer: start it, so that it can leave. If it is "
                        "lost, run 'henge cluster remove ",
                        wait.name, " --force'");
  }
  const std::string partitions = absl::StrCat(wait.partitions, " partitions wait for ", wait.name);
  if (wait.reason == "silent") return absl::StrCat(partitions, ", which does not answer");
  if (wait.reason == "copying") return absl::StrCat(partitions, ", which copies them");
  if (wait.reason == "no-room") {
    // A move at its end doesn't turn back.
    const bool turns_back = plan.planned + plan.copying > 0;
    return absl::StrCat(partitions, ", whose disk has no room for them: free space there",
                        turns_back ? ", or 'henge cluster abort'" : "");
  }
  if (wait.reason == "giving-up") return absl::StrCat(partitions, ", which sends its last records to the new owners");
  return absl::StrCat(partitions, ", which ends earlier requests");
}

// Whether each member owns as much as was planned. If nothing would move now, a later plan was carried out.
bool LiesAsPlanned(const std::vector<PlanView::OfMember>& planned, const PlanView& now) {
  const bool is_done = now.copies == 0 && now.other_replicas.empty();
  return is_done || std::all_of(planned.begin(), planned.end(), [&now](const PlanView::OfMember& row) {
           const auto at = std::find_if(now.members.begin(), now.members.end(),
                                        [&row](const PlanView::OfMember& member) { return member.name == row.name; });
           return row.owned_after == (at == now.members.end() ? 0 : at->owned_before);
         });
}

// During a long wait a node of another cluster may take over the address, and would say that nothing moves.
void StayInItsCluster(Context& context, const AdminOptions& options) {
  if (context.cluster() != 0) return;
  const absl::StatusOr<Ring> ring = FetchRingFrom(context.flags().endpoints, options);
  if (ring.ok()) context.StayIn(ring->state().origin());
}

// Says what is new since the last look, for a log.
class Lines {
 public:
  explicit Lines(Context& context) : context_(context) {}

  void Look(const PlanView& plan) {
    std::string waits;
    for (const PlanView::Wait& wait : plan.waits) {
      if (wait.reason == "copying" || wait.reason == "settling" || wait.reason == "giving-up") continue;
      absl::StrAppend(&waits, "; ", WaitText(plan, wait));
    }
    const int tenth = static_cast<int>(ShareOf(plan) * 10);
    const bool quiet = waits.empty() && plan.paused == 0;
    if (tenth == tenth_ && quiet == quiet_) return;
    tenth_ = tenth;
    quiet_ = quiet;
    const std::string pace = PaceText(plan);
    context_.Say(absl::StrCat(pace.empty() ? MovesText(plan) : pace, waits));
  }

 private:
  Context& context_;
  int tenth_ = -1;
  bool quiet_ = true;
};

// Returns the members with `status` that own nothing, except those that don't answer.
std::vector<std::string> EmptyMembersIn(const PlanView& plan, std::string_view status) {
  std::vector<std::string> names;
  for (const PlanView::OfMember& member : plan.members) {
    const bool answers = std::ranges::count(plan.waits, member.name, &PlanView::Wait::name) == 0;
    if (answers && member.status == status && member.owned_before == 0) names.push_back(member.name);
  }
  return names;
}

// Operators stop a leaving member once the wait is over. If it has not left by then, it holds up splits and reaping.
void AwaitDepartures(Context& context, PlanView plan, Clock::time_point limit) {
  AdminOptions options = context.ForAdmin();
  options.timeout = std::min(options.timeout, kMovesAnswerTimeMax);
  for (Clock::time_point leaving_at = Clock::now(); Clock::now() < limit;) {
    if (!EmptyMembersIn(plan, "leaving").empty()) {
      leaving_at = Clock::now();
    } else if (EmptyMembersIn(plan, "removed").empty() || Clock::now() > leaving_at + kForgettingPatience) {
      return;
    }
    std::this_thread::sleep_for(kDeparturePollInterval);
    if (auto next = GetPlan(context.flags().endpoints, options); next.ok()) plan = *std::move(next);
  }
  for (const std::string& name : EmptyMembersIn(plan, "leaving")) {
    context.Say(absl::StrCat(name, " has not left yet: stop it only once its log says LeftCluster"));
  }
}

}  // namespace

std::string StoppedLeaverText(const std::string& name) {
  return absl::StrCat(name,
                      " has left, but stopped before it learned that: the others forget it after an hour. 'henge "
                      "cluster remove ",
                      name, " --force' does that at once");
}

Json JsonOfMoves(const PlanView& plan) {
  Json waits = Json::array();
  for (const PlanView::Wait& wait : plan.waits) {
    waits.push_back({{"name", wait.name}, {"reason", wait.reason}, {"partitions", wait.partitions}});
  }
  Json other_replicas = Json::object();
  for (const auto& [replicas, partitions] : plan.other_replicas) other_replicas[absl::StrCat(replicas)] = partitions;
  return {{"moving",
           {{"planned", plan.planned}, {"copying", plan.copying}, {"ending", plan.ending}, {"paused", plan.paused}}},
          {"replicas", plan.replicas},
          {"other_replicas", std::move(other_replicas)},
          {"copies", plan.copies_begun},
          {"copies_left", plan.copies_left},
          {"partitions_short_of_copies", plan.short_of_copies},
          {"bytes_per_second", BytesPerSecond(plan)},
          {"seconds_left", SecondsLeft(plan)},
          {"seconds_paused", std::chrono::duration<double>(plan.paused_for).count()},
          {"waits", std::move(waits)}};
}

std::string ShortOfCopiesText(uint64_t partitions, uint64_t version, bool moving) {
  if (partitions == 0) return "";
  const std::string which =
      absl::StrCat("too few copies of ", partitions, partitions == 1 ? " partition" : " partitions");
  if (moving) {
    return absl::StrCat("after these moves there will still be ", which,
                        ": then run 'henge cluster plan' and 'henge cluster commit'");
  }
  return absl::StrCat("there are ", which, ": 'henge cluster commit ", version,
                      "' makes the missing ones, 'henge cluster plan' first shows what would move");
}

void ShowMoves(Context& context, const PlanView& plan) {
  if (AnythingMoves(plan)) {
    context.out() << MovesText(plan) << '\n';
    if (const std::string pace = PaceLine(plan); !pace.empty()) context.out() << pace << '\n';
  } else {
    context.out() << "no partition moves\n";
  }
  for (const PlanView::Wait& wait : plan.waits) context.out() << "  " << WaitText(plan, wait) << '\n';
  if (!plan.other_replicas.empty()) {
    context.out() << "the number of copies is to be " << plan.replicas << "; " << ReplicasText(plan.other_replicas)
                  << (AnythingMoves(plan) ? "\n" : ": see 'henge cluster plan'\n");
  }
  const std::string missing = ShortOfCopiesText(plan.short_of_copies, plan.state_version, AnythingMoves(plan));
  if (!missing.empty()) context.out() << missing << '\n';
}

ExitCode WaitForMoves(Context& context, uint64_t version, const std::vector<PlanView::OfMember>& planned) {
  const Clock::time_point began = Clock::now();
  Clock::time_point heard = began;
  const bool bar = context.terminal().redraws() && context.output() != Output::kJson;
  Progress progress(context.terminal(), bar);
  Lines lines(context);
  const Clock::time_point limit =
      context.flags().timeout_given ? began + context.flags().timeout : Clock::time_point::max();
  std::string last;
  for (;;) {
    AdminOptions options = context.ForAdmin();
    // With a long limit, a silent node would otherwise use much of it up.
    options.timeout =
        std::clamp(std::chrono::ceil<milliseconds>(limit - Clock::now()), kMovesAnswerTimeMin, kMovesAnswerTimeMax);
    const auto plan = GetPlan(context.flags().endpoints, options);
    if (plan.ok() && plan->state_version >= version && !AnythingMoves(*plan)) {
      progress.Clear();
      if (LiesAsPlanned(planned, *plan)) {
        AwaitDepartures(context, *plan, std::min(limit, Clock::now() + kDeparturePatience));
        break;
      }
      return context.Fail(absl::FailedPreconditionError(
          "nothing moves any more, but the data doesn't lie as planned: somebody has turned the moves back, or changed "
          "the members. See 'henge cluster plan'"));
    }
    if (plan.ok()) {
      heard = Clock::now();
      last = MovesText(*plan);
      StayInItsCluster(context, options);
      progress.Show(PaceLine(*plan));
      if (!bar && context.output() != Output::kJson) lines.Look(*plan);
    } else if (Clock::now() - heard > kMovesPatience) {
      return context.Fail(plan.status());
    }
    if (Clock::now() >= limit) {
      progress.Clear();
      if (!plan.ok() && heard == began) return context.Fail(plan.status());
      return context.Fail(absl::DeadlineExceededError(absl::StrCat(
          "the moves have not ended within --timeout, and go on: ", last, ". 'henge cluster wait' waits further")));
    }
    std::this_thread::sleep_until(std::min(Clock::now() + kMovesPollInterval, limit));
  }
  const auto waited = std::chrono::duration_cast<milliseconds>(Clock::now() - began);
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson({{"moving", false}, {"waited_ms", waited.count()}}) << '\n';
  } else {
    context.Say(
        absl::StrCat("nothing moves any more, after ", HumanDuration(std::chrono::duration<double>(waited).count())));
  }
  return ExitCode::kOk;
}

}  // namespace henge::cli
