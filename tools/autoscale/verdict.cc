#include "tools/autoscale/verdict.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"

namespace henge::autoscale {
namespace {

using Status = NodeLook::Status;

// A load with this share in one partition stays with its owners, however many nodes join.
constexpr double kTogetherShareMin = 0.8;

enum class Unit : uint8_t { kShare, kRate, kTime };

// One figure with a target.
struct Measure {
  const char* name;
  double value;
  double target;
  Unit unit;
  bool spreads;  // over the nodes, so that fewer nodes have more of it
  bool rises_by_moves = false;
  bool is_disk = false;
};

// A small number keeps three digits, so that it doesn't read as 0.
std::string Rounded(double value) {
  return value < 100 ? absl::StrFormat("%.3g", value) : absl::StrFormat("%.0f", value);
}

std::string Number(double value, Unit unit) {
  if (unit == Unit::kShare) return absl::StrFormat("%.0f %%", value * 100);
  return unit == Unit::kRate ? Rounded(value) : Rounded(value * 1000) + " ms";
}

std::string Compared(const Measure& measure, double value, double limit) {
  return absl::StrCat(measure.name, " ", Number(value, measure.unit), value > limit ? " above " : " within ",
                      Number(limit, measure.unit));
}

double Seconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

std::vector<Measure> MeasuresOf(const Policy& policy, const Load& load) {
  std::vector<Measure> measures;
  if (policy.cpu && load.cpu) measures.push_back({"CPU", *load.cpu, *policy.cpu, Unit::kShare, true, true});
  if (policy.requests) {
    measures.push_back({"requests/s of a node", load.requests, *policy.requests, Unit::kRate, true});
  }
  if (policy.disk) measures.push_back({"disk", load.disk, *policy.disk, Unit::kShare, true, false, true});
  if (policy.p99 && load.p99) {
    measures.push_back({"p99", Seconds(*load.p99), Seconds(*policy.p99), Unit::kTime, false, true});
  }
  return measures;
}

// The members that stay, or are about to be ones.
uint32_t CountNodes(const ClusterLook& look) {
  return static_cast<uint32_t>(std::count_if(look.nodes.begin(), look.nodes.end(), [](const NodeLook& node) {
    return node.status == Status::kMember || node.status == Status::kJoining;
  }));
}

bool HasIdle(const ClusterLook& look) {
  return std::any_of(look.nodes.begin(), look.nodes.end(), [](const NodeLook& node) { return node.IsIdle(); });
}

// Whether growth can take a member that is there already, instead of a new node.
bool HasSpare(const ClusterLook& look) {
  return std::any_of(look.nodes.begin(), look.nodes.end(),
                     [](const NodeLook& node) { return node.IsIdle() && node.answers(); });
}

// Of the members without `leaver`. One without a zone is a zone of its own.
size_t CountZones(const ClusterLook& look, const NodeLook* leaver) {
  std::set<std::string> zones;
  size_t unnamed = 0;
  for (const NodeLook& node : look.nodes) {
    if (&node == leaver || node.status != Status::kMember) continue;
    if (node.zone.empty()) {
      ++unnamed;
    } else {
      zones.insert(node.zone);
    }
  }
  return zones.size() + unnamed;
}

bool IsLast(const Policy& policy, const ClusterLook& look, const NodeLook& node) {
  const std::optional<uint32_t> number = NumberInName(policy, node.name);
  return std::ranges::none_of(look.nodes, [&](const NodeLook& other) {
    return other.status == Status::kMember && NumberInName(policy, other.name) > number;
  });
}

// An idle member, else the latest one without which the replicas still lie in as many zones. Null: there is none.
const NodeLook* FindLeaver(const Policy& policy, const ClusterLook& look) {
  const size_t zones = std::min<size_t>(look.replicas, CountZones(look, nullptr));
  const NodeLook* best = nullptr;
  for (const NodeLook& node : look.nodes) {
    if (node.status != Status::kMember || CountZones(look, &node) < zones) continue;
    if (policy.remove_last && !IsLast(policy, look, node)) continue;
    const bool better = best == nullptr || (node.IsIdle() != best->IsIdle() ? node.IsIdle() : node.id > best->id);
    if (better) best = &node;
  }
  return best;
}

// The rules that hold back every change.
void AddCommonHolds(const Policy& policy, const ClusterLook& look, const Past& past, Wish wish,
                    std::vector<Hold>* holds) {
  if (!past.rival.empty()) {
    holds->push_back(
        {"other-autoscaler",
         absl::StrCat("another autoscaler is changing the cluster. If that one is gone for good: 'henge bucket drop ",
                      past.rival, " --yes'")});
  }
  const bool urgent = past.returned && wish == Wish::kGrow;
  if (past.since_change && *past.since_change < policy.cool_down && !urgent) {
    holds->push_back({"cool-down", absl::StrCat("the last change ended ", TextOf(*past.since_change), " ago, and ",
                                                TextOf(policy.cool_down), " must pass")});
  }
  const auto changing = std::find_if(look.nodes.begin(), look.nodes.end(),
                                     [](const NodeLook& node) { return node.status != Status::kMember; });
  if (look.paused) {
    holds->push_back({"paused", kMovesArePaused});
  } else if (look.moving > 0) {
    holds->push_back({"other-change", absl::StrCat(look.moving, " partitions are moving by somebody else's order")});
  } else if (changing != look.nodes.end()) {
    holds->push_back({"other-change", absl::StrCat(changing->name, changing->status == Status::kJoining
                                                                       ? " is joining"
                                                                       : " is leaving by somebody else's order")});
  } else if (look.staged || (look.copies_planned > 0 && !HasIdle(look))) {
    holds->push_back({"staged-change", TextOfStaged(look)});
  }
  if (!look.broken_rules.empty() && look.copies_planned == 0) {
    holds->push_back({"broken-rule", absl::StrCat("every plan would break a rule, and only an operator may force one: ",
                                                  absl::StrJoin(look.broken_rules, "; "))});
  }
}

void Grow(const Policy& policy, const ClusterLook& look, const Past& past, Verdict* verdict) {
  verdict->wish = Wish::kGrow;
  const uint32_t nodes = CountNodes(look);
  if (nodes >= policy.nodes_max && !HasSpare(look)) {
    verdict->holds.push_back({"nodes-max", absl::StrCat("there are ", nodes, " nodes, as many as --nodes-max allows")});
  }
  AddCommonHolds(policy, look, past, Wish::kGrow, &verdict->holds);
}

void Shrink(const Policy& policy, const ClusterLook& look, const Past& past, Verdict* verdict) {
  verdict->wish = Wish::kShrink;
  const uint32_t nodes = CountNodes(look);
  if (nodes <= look.replicas) {
    verdict->holds.push_back({"replicas", absl::StrCat("each key has ", look.replicas, " replicas, and there are ",
                                                       nodes, " nodes for them")});
  } else if (nodes <= policy.nodes_min) {
    verdict->holds.push_back({"nodes-min", absl::StrCat("there are ", nodes, " nodes, as few as --nodes-min allows")});
  }
  AddCommonHolds(policy, look, past, Wish::kShrink, &verdict->holds);
  if (!look.unconverged.empty()) verdict->holds.push_back({"not-converged", look.unconverged});
  if (const NodeLook* leaver = FindLeaver(policy, look); leaver != nullptr) {
    verdict->leaver = leaver->name;
  } else if (nodes > look.replicas) {
    const char* const which = policy.remove_last ? "the last node" : "any one of the nodes";
    verdict->holds.push_back({"zones", absl::StrCat("without ", which, ", replicas would lie in fewer zones")});
  }
}

// Returns a hold if a new node would help with none of the targets that are passed.
std::optional<Hold> HoldForTogether(const Load& load, const std::vector<Measure>& measures) {
  std::optional<Hold> hold;
  for (const Measure& measure : measures) {
    if (measure.value <= measure.target) continue;
    const TogetherShare& part = measure.is_disk ? load.data : load.work;
    const bool passes_alone = measure.is_disk && measure.value * part.share > measure.target;
    if (part.share < kTogetherShareMin && !passes_alone) return std::nullopt;
    hold = {"together", absl::StrCat(Number(part.share, Unit::kShare),
                                     measure.is_disk ? " of the data on the fullest disk" : " of the work",
                                     " lies in the one partition of the together bucket ", part.bucket,
                                     ", which no new node can share. Spread it with 'henge bucket convert ",
                                     part.bucket, " --placement spread', or give its nodes ",
                                     measure.is_disk ? "larger disks" : "faster cores")};
  }
  return hold;
}

// Why the nodes that are left could not bear the load; empty: they could.
std::string TooMuchForFewer(const Policy& policy, const Load& load, const std::vector<Measure>& measures,
                            const Past& past) {
  if (load.nodes < 2) return "there is only one node";
  const double more = static_cast<double>(load.nodes) / (load.nodes - 1);
  for (const Measure& measure : measures) {
    const double then = measure.spreads ? measure.value * more : measure.value;
    const double limit = measure.target * (1 - policy.hysteresis);
    if (then > limit) return absl::StrCat("with one node fewer: ", Compared(measure, then, limit));
  }
  const double requests = load.requests * load.nodes;
  if (past.slow && load.nodes - 1 <= past.slow->nodes && requests > past.slow->requests * (1 - policy.hysteresis)) {
    return absl::StrFormat("%u nodes were too slow at %s requests/s, and there are %s now", past.slow->nodes,
                           Number(past.slow->requests, Unit::kRate), Number(requests, Unit::kRate));
  }
  return "";
}

}  // namespace

const char* NameOf(Wish wish) { return wish == Wish::kGrow ? "grow" : wish == Wish::kShrink ? "shrink" : "stay"; }

std::string TextOf(Duration duration) {
  const double seconds = Seconds(duration);
  if (seconds < 10) return absl::StrFormat("%.1f s", seconds);
  return seconds < 120 ? absl::StrFormat("%.0f s", seconds) : absl::StrFormat("%.0f min", seconds / 60);
}

std::string TextOf(const Load& load) {
  std::string text = load.cpu ? absl::StrCat("CPU ", Number(*load.cpu, Unit::kShare), ", ") : "";
  absl::StrAppend(&text, Number(load.requests, Unit::kRate), " requests/s on the average node; the fullest disk ",
                  Number(load.disk, Unit::kShare));
  if (load.p99) absl::StrAppend(&text, "; p99 ", Number(Seconds(*load.p99), Unit::kTime));
  return text;
}

std::string TextOfStaged(const ClusterLook& look) {
  return absl::StrCat(
      "an operator has staged a change, which would be done too: see 'henge cluster plan', then take it ",
      "back or run 'henge cluster commit ", look.version, "'");
}

std::string WhyOverloaded(const Policy& policy, const Load& load, std::optional<double> requests_before) {
  const bool busier = !requests_before || load.requests * load.nodes > *requests_before * (1 + policy.hysteresis);
  std::vector<std::string> above;
  for (const Measure& measure : MeasuresOf(policy, load)) {
    if (measure.value > measure.target && (busier || !measure.rises_by_moves)) {
      above.push_back(Compared(measure, measure.value, measure.target));
    }
  }
  return absl::StrJoin(above, ", ");
}

Verdict Judge(const Policy& policy, const Load& load, const ClusterLook& look, const Past& past) {
  Verdict verdict;
  const uint32_t nodes = CountNodes(look), floor = std::max(policy.nodes_min, look.replicas);
  if (nodes < floor || nodes > policy.nodes_max) {
    if (nodes < floor) {
      verdict.why = absl::StrCat("there are ", nodes, " nodes, and ", floor, " are the least: nodes join until then");
      Grow(policy, look, past, &verdict);
    } else {
      verdict.why = absl::StrCat("there are ", nodes, " nodes, more than --nodes-max allows: nodes leave until ",
                                 policy.nodes_max, " are left");
      Shrink(policy, look, past, &verdict);
    }
    return verdict;
  }
  const std::vector<Measure> measures = MeasuresOf(policy, load);
  std::vector<std::string> above;
  bool only_slow = true;
  for (const Measure& measure : measures) {
    if (measure.value <= measure.target) continue;
    above.push_back(Compared(measure, measure.value, measure.target));
    only_slow = only_slow && !measure.spreads;
  }
  if (!above.empty()) {
    verdict.why = absl::StrJoin(above, ", ");
    if (only_slow) verdict.slowed = SlowLoad{load.nodes, load.requests * load.nodes};
    if (std::optional<Hold> hold = HoldForTogether(load, measures); hold.has_value())
      verdict.holds.push_back(*std::move(hold));
    Grow(policy, look, past, &verdict);
    return verdict;
  }
  if (policy.cpu && !load.cpu) {
    verdict.why = "a node doesn't say how much CPU time it may use: update it";
    return verdict;
  }
  verdict.why = TooMuchForFewer(policy, load, measures, past);
  if (!verdict.why.empty()) return verdict;
  verdict.why = "with one node fewer, the load would still be well within each target";
  Shrink(policy, look, past, &verdict);
  return verdict;
}

}  // namespace henge::autoscale
