// status: asks every member how it sees itself and the others.
#include <CLI/App.hpp>
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "henge/admin.h"
#include "membership/model/gossip/clock_watch.h"
#include "replica/model/reap_wait.h"
#include "tools/cli/cluster/cache_status.h"
#include "tools/cli/cluster/cluster_health.h"
#include "tools/cli/cluster/member_problems.h"
#include "tools/cli/cluster/move_progress.h"
#include "tools/cli/cluster/status_json.h"
#include "tools/cli/cluster/tablet_list.h"
#include "tools/cli/cluster/upgrade_command.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/table.h"
#include "tools/cli/sites/site_calls.h"
#include "tools/cli/sites/site_texts.h"

namespace henge::cli {
namespace {

// "n2 0.7 ms, n3 dead (not connected)"; without `all` only what is odd.
std::string PeersText(const ClusterState& state, const NodeStatus& status, bool all) {
  std::vector<std::string> parts;
  for (const PeerView& peer : status.peers) {
    std::string name = state.NameOf(MemberId(peer.member));
    if (peer.liveness == "dead" || peer.liveness == "suspect") {
      parts.push_back(absl::StrCat(name, " ", peer.liveness, peer.connected ? "" : " (not connected)"));
    } else if (!peer.connected) {
      parts.push_back(name + " not connected");
    } else if (peer.disqualified) {
      parts.push_back(name + " slow");
    } else if (all && peer.latency_p95_us == 0) {
      parts.push_back(name + " up");
    } else if (all) {
      parts.push_back(absl::StrFormat("%s %.1f ms", name, static_cast<double>(peer.latency_p95_us) / 1e3));
    }
  }
  return absl::StrJoin(parts, ", ");
}

// The time since `unix_ms`, by the clock of this machine.
std::string AgeText(uint64_t unix_ms) {
  const auto now =
      std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch());
  return HumanDuration(std::max(0.0, static_cast<double>(now.count()) - static_cast<double>(unix_ms)) / 1e3);
}

// "12 for n3 (3m), 5 for n4 (10s) until n6 is up, 2 marks (1h)", each with the age of the oldest; or empty.
std::string HintsText(const ClusterState& state, const NodeStatus& status) {
  std::vector<std::string> parts;
  for (const PendingHintsView& pending : status.hints) {
    if (pending.hints == 0) continue;
    parts.push_back(absl::StrCat(pending.hints, " for ", state.NameOf(MemberId(pending.target))));
    if (pending.since_ms > 0) absl::StrAppend(&parts.back(), " (", AgeText(pending.since_ms), ")");
    if (pending.awaited != 0 && pending.awaited != pending.target) {
      absl::StrAppend(&parts.back(), " until ", state.NameOf(MemberId(pending.awaited)), " is up");
    }
  }
  if (const uint64_t marks = status.figure("henge_dirty_marks"); marks > 0) {
    const std::string age = HumanDuration(static_cast<double>(status.figure("henge_dirty_marks_age_seconds")));
    parts.push_back(absl::StrCat(marks, marks == 1 ? " mark (" : " marks (", age, ")"));
  }
  return absl::StrJoin(parts, ", ");
}

// The state of a member, in a word or two.
std::string StateText(const MemberAnswer& answer, const std::vector<MemberAnswer>& answers) {
  if (!answer.status.ok()) return answer.is_alive() ? "alive" : "unreachable";
  const std::string& state = answer.status->state;
  if (state == "second") return "second process";
  if (state == "stalled") return "disk stalled";
  if (state == "given-up") return "given up";
  if (state != "recovering") return state;
  const int percent = RebuiltPercent(answer, answers);
  return percent >= 100 ? "comparing data" : absl::StrCat("rebuilding ", percent, " %");
}

// In the larger unit alone: a column for both would make the table too wide for many terminals.
std::string UpText(uint64_t uptime_s) {
  const std::string text = HumanDuration(static_cast<double>(uptime_s));
  return text.substr(0, text.find(' ', text.find(' ') + 1));
}

std::string Estimated(uint64_t count, bool estimated) { return absl::StrCat(estimated ? "~" : "", count); }

void PrintNodes(Context& context, const ClusterState& state, const std::vector<MemberAnswer>& answers) {
  using Align = Table::Align;
  Table table({{"NAME"},
               {"STATE"},
               {"OWNS", Align::kRight},
               {"KEYS HELD", Align::kRight},
               {"DATA", Align::kRight},
               {"HINTS", Align::kRight},
               {"UP", Align::kRight},
               {"ADDRESS"}});
  for (const MemberAnswer& answer : answers) {
    std::vector<std::string> row = {answer.member->name, StateText(answer, answers),
                                    Percent(answer.ownership.owned, kPartitionCount)};
    if (answer.status.ok()) {
      const NodeStatus& status = *answer.status;
      const BucketKeysView keys = KeysHeldBy(state, status);
      for (std::string cell : {Estimated(keys.live, keys.estimated), HumanBytes(status.figure("henge_data_bytes")),
                               absl::StrCat(HintsOf(status)), UpText(status.uptime_s)}) {
        row.push_back(std::move(cell));
      }
    } else {
      row.resize(7, "-");
    }
    row.push_back(answer.member->client_address);
    table.AddRow(std::move(row));
  }
  table.Print(context.out());
}

void PrintBuckets(Context& context, const ClusterState& state, const std::vector<MemberAnswer>& answers) {
  constexpr size_t kBucketsShownMax = 20;
  using Align = Table::Align;
  Table table({{"BUCKET"}, {"KEYS", Align::kRight}, {"RECORDS KEPT", Align::kRight}});
  const std::vector<ClusterKeys> buckets = CountKeys(state, answers);
  for (size_t i = 0; i < std::min(buckets.size(), kBucketsShownMax); ++i) {
    const ClusterKeys& keys = buckets[i];
    table.AddRow({keys.bucket, Estimated(keys.live, keys.estimated), Estimated(keys.records, keys.estimated)});
  }
  context.out() << '\n';
  table.Print(context.out());
  if (buckets.size() > kBucketsShownMax) {
    context.out() << "and " << buckets.size() - kBucketsShownMax << " more: henge status -o json\n";
  }
}

void PrintForPeople(Context& context, const Ring& ring, const std::vector<MemberAnswer>& answers,
                    const ClusterHealth& health, const std::optional<SitesView>& sites, bool all_peers) {
  PrintNodes(context, ring.state(), answers);
  PrintBuckets(context, ring.state(), answers);
  PrintCaches(ring.state(), answers, context.out());
  context.out() << '\n';
  for (const MemberAnswer& answer : answers) {
    if (!answer.status.ok()) continue;
    const std::string& name = answer.member->name;
    const std::string hints = HintsText(ring.state(), *answer.status);
    if (!hints.empty()) context.out() << name << " keeps hints: " << hints << '\n';
    const std::string peers = PeersText(ring.state(), *answer.status, all_peers);
    if (!peers.empty()) context.out() << name << " sees " << peers << '\n';
  }
  if (sites.has_value()) context.out() << SitesSummary(*sites) << '\n';
  for (const std::string& side : TextsOfSides(health)) context.out() << side << '\n';
  context.out() << Summary(health) << '\n';
}

// Reports a wall clock that is off by more than the bound.
void SayClock(Context& context, const std::string& name, int64_t ahead_ms) {
  if (std::abs(ahead_ms) <= kClockOffMaxMs) return;
  context.Say(
      absl::StrCat(name, "'s clock is ", HumanDuration(static_cast<double>(std::abs(ahead_ms)) / 1e3),
                   ahead_ms > 0 ? " ahead of" : " behind",
                   " those of most members: set it right. What it stamps in last-writer-wins buckets and what it "
                   "makes expire is wrong (docs/reference/clocks.md)"));
}

void SayMissingCopies(Context& context, const ClusterState& state) {
  const auto partitions = static_cast<uint64_t>(CountShortOfCopies(state));
  if (partitions > 0) context.Say(ShortOfCopiesText(partitions, state.version.value(), !state.moves.empty()));
}

// The members that a node with deleted records believes dead.
std::set<uint32_t> DeadBesideDeletedRecords(const ClusterState& state, const std::vector<MemberAnswer>& answers) {
  std::set<uint32_t> dead;
  for (const MemberAnswer& answer : answers) {
    if (!answer.status.ok()) continue;
    const BucketKeysView keys = KeysHeldBy(state, *answer.status);
    if (keys.records <= keys.live) continue;
    for (const PeerView& peer : answer.status->peers) {
      const Member* const member = state.FindMember(MemberId(peer.member));
      if (member == nullptr || member->status == MemberStatus::kRemoved) continue;
      if (peer.liveness == "dead") dead.insert(peer.member);
    }
  }
  return dead;
}

// Says what the deleted records of the whole cluster wait for. The first owner of each partition reports that. A dead
// member reports nothing, so it is named even if no other one waits for it.
void SayReapingWaits(Context& context, const ClusterState& state, const std::vector<MemberAnswer>& answers) {
  std::map<std::string, uint64_t> partitions;
  for (const MemberAnswer& answer : answers) {
    if (!answer.status.ok()) continue;
    for (const ReapingWaitView& wait : answer.status->reaping_waits) partitions[wait.text] += wait.partitions;
  }
  for (const auto& [text, count] : partitions) {
    context.Say(
        absl::StrCat("deleted records stay for now in ", count, count == 1 ? " partition: " : " partitions: ", text));
  }
  for (const uint32_t member : DeadBesideDeletedRecords(state, answers)) {
    const std::string text = TextOf({.why = ReapHold::kDown, .member = MemberId(member)}, state);
    if (!partitions.contains(text)) context.Say(absl::StrCat("deleted records stay for now: ", text));
  }
}

// Says once what only the next release can do, and who holds it back. A node of an older release doesn't know.
void SayUpgrade(Context& context, const std::vector<MemberAnswer>& answers) {
  const auto knows = std::find_if(answers.begin(), answers.end(), [](const MemberAnswer& answer) {
    return answer.status.ok() && !answer.status->upgrade.next.empty();
  });
  if (knows != answers.end()) context.Say(UpgradeText(knows->status->upgrade));
}

// Names the members that this machine has not reached at their own addresses, although they are up.
void SayDetours(Context& context, const std::vector<MemberAnswer>& answers) {
  std::map<std::string, std::vector<std::string>> relayed;  // by endpoint
  for (const MemberAnswer& answer : answers) {
    const std::string& name = answer.member->name;
    if (answer.status.ok() && !answer.status->relay.empty()) relayed[answer.status->relay].push_back(name);
    if (answer.seen_by.empty()) continue;
    context.Say(absl::StrCat(name, " counts as serving, since ", answer.seen_by,
                             " reaches it. This machine doesn't: ", answer.status.status().message()));
  }
  for (const auto& [endpoint, names] : relayed) {
    context.Say(
        absl::StrCat("asked through ", endpoint, ", for want of a direct connection: ", absl::StrJoin(names, ", ")));
  }
}

// Reports the problems that need an operator.
void SayProblems(Context& context, const Ring& ring, const std::vector<MemberAnswer>& answers) {
  const MemberAnswer* first = nullptr;  // that answered
  for (const MemberAnswer& answer : answers) {
    const std::string& name = answer.member->name;
    if (!answer.seen_by.empty()) continue;
    if (!answer.status.ok()) {
      const bool has_left = answer.member->status == MemberStatus::kRemoved;
      context.Say(has_left ? StoppedLeaverText(name)
                           : absl::StrCat(name, " is unreachable: ", answer.status.status().message()));
      continue;
    }
    const NodeStatus& status = *answer.status;
    const MemberAnswer::Stranger there = answer.stranger.value_or(MemberAnswer::Stranger{status.name, status.cluster});
    if (there.cluster != ring.cluster().value()) {
      context.Say(absl::StrCat(name, " answers for another cluster (", Hex(there.cluster), "): check its address"));
    }
    if (there.name != name) {
      context.Say(absl::StrCat("at ", answer.member->client_address, " answers ", there.name, ", not ", name,
                               ": check the addresses of both"));
    }
    if (status.state == "waiting" || status.state == "stalled") {
      context.Say(absl::StrCat(name, " serves no clients: ", status.serves_nobody));
    }
    SayClock(context, name, status.clock_ahead_ms);
    if (first == nullptr) first = &answer;
    if (status.version != first->status->version) {
      context.Say(absl::StrCat(name, " runs henged ", status.version, ", ", first->member->name, " runs ",
                               first->status->version));
    }
    if (status.state_version != ring.version().value()) {
      context.Say(absl::StrCat(name, " has version ", status.state_version, " of the cluster state, not ",
                               ring.version().value()));
    }
    if (status.disk != "plenty" && !status.disk.empty()) {
      context.Say(
          absl::StrCat(name, "'s disk is short of room: it ", DiskRefusal(status.disk), " until there is more"));
    }
    if (!status.refused_as_second.empty()) {
      context.Say(absl::StrCat(name, " serves no clients: ", status.refused_as_second,
                               " knows another live process of this member. Stop one of the two; if the data directory "
                               "was copied, delete the copy"));
    }
  }
}

// One line for each problem that members report, and for each of the cluster state.
std::vector<std::string> ProblemLines(const ClusterState& state, const std::vector<MemberAnswer>& answers) {
  std::vector<std::string> lines;
  for (const MemberAnswer& answer : answers) {
    if (!answer.status.ok()) continue;
    const std::string& name = answer.member->name;
    std::vector<Problem> problems = ProblemsOf(name, *answer.status);
    if (answer.status->figure("henge_restart_problems") > 0) problems.push_back(RestartProblem());
    for (const Problem& problem : problems)
      lines.push_back(absl::StrCat(name, " ", problem.what, ": ", problem.advice));
  }
  for (const Problem& problem : ProblemsOfState(WithClusterVersion(state, answers)))
    lines.push_back(absl::StrCat(problem.what, ": ", problem.advice));
  return lines;
}

Json SidesJson(const ClusterHealth& health) {
  Json sides = Json::array();
  for (const ClusterSide& side : health.sides) {
    sides.push_back({{"members", side.members},
                     {"cannot_reach", side.unreached},
                     {"serving", side.serving},
                     {"quorum", side.whole()},
                     {"partitions_unreadable", side.unreadable},
                     {"partitions_unwritable", side.unwritable},
                     {"buckets_without_quorum", side.without_quorum}});
  }
  return sides;
}

void PrintJson(Context& context, const Ring& ring, const std::vector<MemberAnswer>& answers,
               const ClusterHealth& health, const std::optional<SitesView>& sites) {
  Json json = {{"cluster", Hex(ring.cluster().value())},
               {"state_version", ring.version().value()},
               {"replicas", ring.state().replicas},
               {"replicas_wanted", ring.state().WantedReplicas()},
               {"summary", Summary(health)},
               {"members_serving", health.serving},
               {"quorum", health.whole()},
               {"may_fail", health.may_fail},
               {"partitions_short_of_copies", CountShortOfCopies(ring.state())},
               {"partitions_sharing_zone", CountSharingAZone(ring.state())},
               {"partitions_paused", CountPausedMoves(ring.state())},
               {"problems", ProblemLines(ring.state(), answers)},
               {"partitions_unreadable", health.unreadable},
               {"partitions_unwritable", health.unwritable},
               {"buckets_without_quorum", health.without_quorum},
               {"network_partitioned", health.partitioned},
               {"sides", SidesJson(health)}};
  json["keys"] = Json::array();
  for (const ClusterKeys& keys : CountKeys(ring.state(), answers)) {
    json["keys"].push_back(
        {{"bucket", keys.bucket}, {"live", keys.live}, {"records", keys.records}, {"estimated", keys.estimated}});
  }
  json["caches"] = CachesJson(ring.state(), answers);
  if (sites.has_value()) json["sites"] = SitesJson(*sites);
  json["members"] = Json::array();
  for (const MemberAnswer& answer : answers) {
    Json member = {{"name", answer.member->name},
                   {"address", answer.member->client_address},
                   {"zone", answer.member->zone},
                   {"owned_share", static_cast<double>(answer.ownership.owned) / kPartitionCount},
                   {"reachable", answer.status.ok()}};
    if (answer.status.ok()) {
      member["status"] = StatusJson(*answer.status);
      if (!answer.status->relay.empty()) member["asked_through"] = answer.status->relay;
    } else {
      member["error"] = std::string(answer.status.status().message());
      if (!answer.seen_by.empty()) member["seen_by"] = answer.seen_by;
    }
    json["members"].push_back(std::move(member));
  }
  context.out() << PrettyJson(json) << '\n';
}

ExitCode Show(Context& context, const Ring& ring, const std::vector<MemberAnswer>& answers, bool all_peers) {
  const ClusterHealth health = HealthOf(ring, answers);
  const std::optional<SitesView> sites = SitesOfMembers(context, answers);
  if (context.output() == Output::kJson)
    PrintJson(context, ring, answers, health, sites);
  else
    PrintForPeople(context, ring, answers, health, sites, all_peers);
  SayDetours(context, answers);
  SayProblems(context, ring, answers);
  for (const std::string& line : ProblemLines(ring.state(), answers)) context.Say(line);
  SayMissingCopies(context, ring.state());
  SayReapingWaits(context, ring.state(), answers);
  SayUpgrade(context, answers);
  SaySplits(context, answers);
  for (const std::string& line : SiteProblems(sites.value_or(SitesView()))) context.Say(line);
  return health.whole() ? ExitCode::kOk : ExitCode::kUnavailable;
}

// The member that knows the newest cluster state, if that is newer than `ring`; else null.
const Member* FindAhead(const Ring& ring, const std::vector<MemberAnswer>& answers) {
  const Member* ahead = nullptr;
  uint64_t newest = ring.version().value();
  for (const MemberAnswer& answer : answers) {
    if (!answer.status.ok() || answer.status->state_version <= newest) continue;
    newest = answer.status->state_version;
    ahead = answer.member;
  }
  return ahead;
}

ExitCode Status(Context& context, bool all_peers) {
  const auto ring = FetchRing(context);
  if (!ring.ok()) return context.Fail(ring.status());
  const std::vector<MemberAnswer> answers = AskMembers(ring->state(), context.ForAdmin());
  // A node that was removed knows only the members and owners of that time.
  if (const Member* const ahead = FindAhead(*ring, answers); ahead != nullptr) {
    const auto newer =
        FetchRingFrom(ahead->client_address, ForMember(context.ForAdmin(), ring->state().origin(), ahead->id));
    if (newer.ok() && newer->cluster() == ring->cluster() && newer->version() > ring->version()) {
      return Show(context, *newer, AskMembers(newer->state(), context.ForAdmin()), all_peers);
    }
  }
  return Show(context, *ring, answers, all_peers);
}

}  // namespace

void DeclareStatusCommand(CLI::App& app, Action& chosen) {
  CLI::App* command = app.add_subcommand("status", "Show each node and bucket, and whether the cluster has its quorum");
  command->footer(
      "Exit status: 0 if all keys can be read and written, also while a member is away; 4 if some can't,\n"
      "even if only through some of the members that serve.\n"
      "KEYS counts keys with a value, each once. KEYS HELD counts those that one node holds. RECORDS KEPT also counts\n"
      "deleted and expired keys. '~' stands before an estimate.");
  auto all_peers = std::make_shared<bool>(false);
  command->add_flag("--peers", *all_peers, "Also show how each node sees each healthy peer");
  command->callback(
      [&chosen, all_peers] { chosen = [all_peers](Context& context) { return Status(context, *all_peers); }; });
}

}  // namespace henge::cli
