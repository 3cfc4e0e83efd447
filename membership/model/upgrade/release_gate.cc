#include "membership/model/upgrade/release_gate.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace henge {
namespace {

// Returns the level after that of the cluster, if this program or a member knows one. The answer about an upgrade is
// then the same at the nodes of both releases.
ReleaseLevel NextLevelOf(ReleaseLevel level, const LevelReports& reports, LevelRange known) {
  ReleaseLevel newest = known.newest;
  for (const auto& [member, report] : reports) newest = std::max(newest, report.known.newest);
  if (newest <= level) return ReleaseLevel();
  const ReleaseLevel next = LevelAfter(level);
  return next == ReleaseLevel() ? newest : next;
}

bool HasUnnumberedHold(const MemberLevels& report) { return report.holds && !report.order.holds(); }

}  // namespace

GateView LookAtGate(const ClusterState& state, const LevelReports& reports, LevelRange known) {
  GateView view{.level = state.level};
  const ReleaseLevel next = NextLevelOf(state.level, reports, known);
  if (next == ReleaseLevel()) return view;
  view.next = next;
  view.marked = true;
  for (const Member& member : state.members) {
    if (member.status == MemberStatus::kRemoved) {
      view.holds.push_back({member.id, GateHold::kRemoved});
      continue;
    }
    const auto found = reports.find(member.id);
    if (found == reports.end()) {
      view.holds.push_back({member.id, GateHold::kSilent});
    } else if (!found->second.known.Has(next)) {
      view.holds.push_back({member.id, GateHold::kOldRelease});
    } else if (found->second.holds) {
      view.holds.push_back({member.id, GateHold::kOperator});
    }
    view.marked = view.marked && found != reports.end() && found->second.mark >= next;
    if (found == reports.end() || !found->second.waited_s.has_value()) continue;
    const Duration waited = std::chrono::seconds(*found->second.waited_s);
    view.waited = std::min(view.waited.value_or(waited), waited);
  }
  return view;
}

bool IsOfMajority(const ClusterState& state, const LevelReports& reports) {
  const auto stays = [](const Member& member) { return member.status != MemberStatus::kRemoved; };
  return 2 * std::ssize(reports) > std::ranges::count_if(state.members, stays);
}

HoldOrder LastHoldOrder(const ClusterState& state, const LevelReports& reports, HoldOrder known, int64_t wall_ms) {
  for (const auto& [member, report] : reports) known = LaterOf(known, report.order);
  if (known.holds()) return known;
  bool is_held_anew = false;
  for (const auto& [member, report] : reports) {
    is_held_anew = is_held_anew || ShouldHold(known, member, report);
    if (!report.holds) std::erase(known.untold, member);
  }
  return is_held_anew && IsOfMajority(state, reports) ? HoldAfter(known, wall_ms) : known;
}

bool ShouldHold(const HoldOrder& order, MemberId member, const MemberLevels& report) {
  return order.holds() || (HasUnnumberedHold(report) && !order.Ends(member));
}

std::string TextOf(const GateView::Hold& hold, ReleaseLevel next, const ClusterState& state) {
  std::string name = state.NameOf(hold.member);
  switch (hold.why) {
    case GateHold::kOldRelease:
      return absl::StrCat(name, " runs another release: install henged ", ReleaseOf(next), " there");
    case GateHold::kSilent:
      // The member may be alive, and only unable to work with this release.
      if (state.level < kOldestSpokenLevel) {
        return absl::StrCat(name, " doesn't answer. If it runs a release before ", ReleaseOf(kFirstRefusingRelease),
                            ", stop all nodes, and start them all with ", ReleaseOf(kKnownLevels.newest),
                            ". If it is down, start it again. Only if it is lost for good, use 'henge cluster replace ",
                            name, " NEW --force' or 'henge cluster remove ", name, " --force'");
      }
      return absl::StrCat(name, " doesn't answer: start it again or, if it is lost for good, 'henge cluster replace ",
                          name, " NEW --force' or 'henge cluster remove ", name, " --force'");
    case GateHold::kOperator:
      return "an operator holds the upgrade: 'henge cluster upgrade resume' ends that";
    case GateHold::kRemoved:
      return absl::StrCat(name,
                          " has left, and has yet to learn that. If it has stopped, the others forget it after an ",
                          "hour; 'henge cluster remove ", name, " --force' does that at once");
  }
  return name;
}

bool IsAheadOfUnfinalizedUpgrade(ReleaseLevel level, const LevelReports& reports, LevelRange known) {
  const auto is_earlier = [known](const auto& report) { return report.second.known.newest < known.newest; };
  return level < known.newest && LevelAfter(level) < known.newest && std::ranges::any_of(reports, is_earlier);
}

GateClock::Verdict GateClock::Note(const GateView& view, MonotonicTime now) {
  const auto holds = [&view](GateHold why) {
    return std::any_of(view.holds.begin(), view.holds.end(), [why](const auto& hold) { return hold.why == why; });
  };
  if (view.next != next_ || holds(GateHold::kOldRelease)) since_.reset();
  next_ = view.next;
  if (view.next == ReleaseLevel() || !view.holds.empty()) return Verdict::kClosed;
  const bool ready = !since_.has_value();
  if (ready) since_ = now - view.waited.value_or(Duration(0));
  if (view.marked || now >= *since_ + delay_) return Verdict::kDue;
  return ready ? Verdict::kReady : Verdict::kRuns;
}

}  // namespace henge
