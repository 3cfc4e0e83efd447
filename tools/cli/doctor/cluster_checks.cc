#include "tools/cli/doctor/cluster_checks.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/release_level.h"
#include "tools/cli/cluster/cluster_health.h"
#include "tools/cli/cluster/member_problems.h"
#include "tools/cli/doctor/member_checks.h"
#include "tools/cli/doctor/redis_checks.h"
#include "tools/cli/doctor/tablet_checks.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kHintAgeWarn = std::chrono::minutes(10);
constexpr double kHintShareWarn = 0.5;
constexpr double kHintShareCritical = 0.9;
constexpr milliseconds kOwnClockWarn{1000};

// It may be down for good. If it runs, it serves nobody, and knows the cluster only as it was then.
bool HasLeft(const MemberAnswer& answer) { return answer.member->status == MemberStatus::kRemoved; }

Remedy RemedyOf(const ExaminedCluster& cluster) {
  const auto up = std::find_if(cluster.answers.begin(), cluster.answers.end(),
                               [](const MemberAnswer& answer) { return answer.status.ok(); });
  const size_t members = cluster.answers.size();
  if (up == cluster.answers.end()) return {"henge", members};
  const std::string& relay = up->status->relay;
  return {absl::StrCat("henge -e ", relay.empty() ? up->member->client_address : relay), members};
}

// Whether enough members are up to decide about the cluster: to remove one, for example. This machine may lack a way
// to a member, so it also counts if another member reaches it.
bool CanDecide(const ExaminedCluster& cluster) {
  const auto is_up = [&cluster](const MemberAnswer& answer) {
    return answer.is_alive() || std::ranges::any_of(cluster.answers, [&answer](const MemberAnswer& other) {
             return other.status.ok() && ReachesMember(*other.status, answer.member->id);
           });
  };
  return static_cast<size_t>(std::ranges::count_if(cluster.answers, is_up)) * 2 > cluster.answers.size();
}

std::string FixOfQuorum(const ClusterHealth& health, bool can_decide, const Remedy& remedy) {
  if (health.answering == 0) return "no member has told its status, so this may be wrong: try a longer --timeout";
  if (health.answering == health.members) return "solve the problems of the members, as below";
  if (can_decide) return "start the members that are down";
  return absl::StrCat("start the members that are down. If most members are gone forever: ", remedy.henge,
                      " cluster recover shows what the others can save");
}

void CheckReach(const ExaminedCluster& cluster, const Remedy& remedy, std::vector<Finding>* findings) {
  const ClusterHealth health = HealthOf(cluster.ring, cluster.answers);
  const bool can_decide = CanDecide(cluster);
  if (!health.whole()) {
    findings->push_back({Urgency::kCritical, "cluster", Summary(health), FixOfQuorum(health, can_decide, remedy)});
  }
  for (const MemberAnswer& answer : cluster.answers) {
    if (answer.status.ok()) continue;
    const std::string& name = answer.member->name;
    if (answer.is_alive()) {
      findings->push_back(
          {Urgency::kWarning, name,
           absl::StrCat(answer.seen_by, " reaches it, but it stays unchecked, since this machine doesn't: ",
                        answer.status.status().message()),
           absl::StrCat("run henge doctor where ", answer.member->client_address,
                        " can be reached, or upgrade the cluster")});
      continue;
    }
    findings->push_back(
        {health.whole() ? Urgency::kWarning : Urgency::kCritical, name,
         absl::StrCat("it doesn't answer at ", answer.member->client_address, ": ", answer.status.status().message()),
         absl::StrCat(
             "on ", name, ": systemctl restart henged",
             can_decide ? absl::StrCat(". If it is gone forever: ", remedy.henge, " cluster remove ", name, " --force")
                        : "")});
  }
}

std::string FixOfService(const std::string& state, const std::string& name) {
  if (state == "second") return "stop one of the two processes of this member, and delete the copy of its data";
  if (state == "waiting") return "start the members that don't answer, or mend the links to them";
  if (state == "stalled") {
    return absl::StrCat("on ", name,
                        ": journalctl -k -n 50; thaw the disk if it is frozen (fsfreeze -u), or replace it");
  }
  if (state == "draining") return absl::StrCat("it is shutting down; on ", name, ": systemctl start henged");
  if (state == "given-up" || state == "left") {
    return absl::StrCat("it is no member any more; on ", name,
                        ": systemctl stop henged. To use the machine again, empty data_dir and set join");
  }
  return absl::StrCat("on ", name, ": journalctl -u henged -n 50 says more; then systemctl restart henged");
}

void CheckService(const ExaminedCluster& cluster, std::vector<Finding>* findings) {
  for (const MemberAnswer& answer : cluster.answers) {
    if (!answer.status.ok()) continue;
    const NodeStatus& status = *answer.status;
    const std::string& name = answer.member->name;
    const MemberAnswer::Stranger there = answer.stranger.value_or(MemberAnswer::Stranger{status.name, status.cluster});
    if (there.name != name || there.cluster != cluster.ring.cluster().value()) {
      findings->push_back({Urgency::kCritical, name,
                           absl::StrCat("at its address ", answer.member->client_address, " answers ", there.name,
                                        " of cluster ", Hex(there.cluster)),
                           there.name != name
                               ? "start each node with its own client_listen and client_advertise"
                               : absl::StrCat("on ", name, ": give it the initial_cluster, cluster_token and data_dir ",
                                              "of this cluster, then systemctl restart henged. If the cluster was ",
                                              "recovered without its disk, its log names another command")});
    } else if (!status.serves_nobody.empty()) {
      findings->push_back({Urgency::kCritical, name, absl::StrCat("it serves no clients: ", status.serves_nobody),
                           FixOfService(status.state, name)});
    }
  }
}

// Members that answer here and don't reach each other. Requests go around that, until a further member fails.
void CheckConnections(const ExaminedCluster& cluster, std::vector<Finding>* findings) {
  const auto belongs = [&cluster](const MemberAnswer& answer) {
    return answer.status.ok() && answer.status->cluster == cluster.ring.cluster().value();
  };
  for (const MemberAnswer& answer : cluster.answers) {
    if (!belongs(answer)) continue;
    const std::string& name = answer.member->name;
    for (const PeerView& peer : answer.status->peers) {
      const auto other = std::find_if(cluster.answers.begin(), cluster.answers.end(), [&peer](const MemberAnswer& one) {
        return one.member->id.value() == peer.member;
      });
      if (peer.connected || other == cluster.answers.end() || !belongs(*other)) continue;
      const Member& unseen = *other->member;
      findings->push_back(
          {Urgency::kWarning, name, absl::StrCat("it has no connection to ", unseen.name, ", which answers here"),
           absl::StrCat("repeat henge doctor in a minute; if this stays, let ", name, " reach ", unseen.peer_address,
                        " (firewall, routes, peer_dial). On ", name, ": journalctl -u henged | grep ", unseen.name)});
    }
  }
}

// The problems that the cluster state shows, and those that members report.
void CheckReports(const ExaminedCluster& cluster, std::vector<Finding>* findings) {
  for (Problem& problem : ProblemsOfState(WithClusterVersion(cluster.ring.state(), cluster.answers))) {
    findings->push_back({Urgency::kWarning, "cluster", std::move(problem.what), std::move(problem.advice)});
  }
  for (const MemberAnswer& answer : cluster.answers) {
    if (!answer.status.ok()) continue;
    const std::string& name = answer.member->name;
    for (Problem& problem : ProblemsOf(name, *answer.status)) {
      findings->push_back({problem.critical ? Urgency::kCritical : Urgency::kWarning, name,
                           absl::StrCat("it ", problem.what), std::move(problem.advice)});
    }
  }
}

void CheckCopies(const ExaminedCluster& cluster, const Remedy& remedy, std::vector<Finding>* findings) {
  const ClusterState& state = cluster.ring.state();
  const int partitions = CountShortOfCopies(state);
  if (partitions == 0 || !state.moves.empty()) return;
  findings->push_back(
      {Urgency::kWarning, "cluster",
       absl::StrCat("there are too few copies of ", partitions, partitions == 1 ? " partition" : " partitions"),
       absl::StrCat(remedy.henge, " cluster commit ", state.version.value(),
                    " makes the missing ones; 'henge cluster plan' first shows what would move")});
}

// "0.10.1" as numbers, so that it comes after "0.9".
std::vector<int> NumbersOf(const std::string& version) {
  std::vector<int> numbers;
  for (const absl::string_view part : absl::StrSplit(version, absl::ByAnyChar(".-+~"))) {
    int number = 0;
    if (!absl::SimpleAtoi(part, &number)) break;
    numbers.push_back(number);
  }
  return numbers;
}

// Returns the finding for member `name`, whose program has an earlier `version` than the `newest` one in the cluster.
Finding EarlierRelease(const std::string& name, const std::string& version, const std::string& newest,
                       ReleaseLevel level) {
  const std::string what = absl::StrCat("it runs henged ", version, ", and others run ", newest);
  const std::vector<int> refusing = NumbersOf(ReleaseOf(kFirstRefusingRelease));
  if (level < kOldestSpokenLevel && NumbersOf(version) < refusing && NumbersOf(newest) >= refusing) {
    return {Urgency::kCritical, name,
            absl::StrCat(what, ": they can't work together at cluster version ", ReleaseOf(level)),
            absl::StrCat("stop all nodes, install the package henge-server ", newest, " on each, and start them all")};
  }
  return {Urgency::kWarning, name, absl::StrCat(what, ": some features wait until all have that release"),
          absl::StrCat("finish the upgrade; on ", name, ": install the package henge-server ", newest,
                       ", then systemctl restart henged")};
}

void CheckVersions(const ExaminedCluster& cluster, std::vector<Finding>* findings) {
  // The state that a node of an earlier release sends lacks the level.
  const ReleaseLevel level = WithClusterVersion(cluster.ring.state(), cluster.answers).level;
  std::string newest;
  uint64_t newest_state = cluster.ring.version().value();
  for (const MemberAnswer& answer : cluster.answers) {
    if (!answer.status.ok()) continue;
    if (NumbersOf(answer.status->version) > NumbersOf(newest)) newest = answer.status->version;
    newest_state = std::max(newest_state, answer.status->state_version);
  }
  for (const MemberAnswer& answer : cluster.answers) {
    if (!answer.status.ok()) continue;
    const std::string& name = answer.member->name;
    if (NumbersOf(answer.status->version) < NumbersOf(newest)) {
      findings->push_back(EarlierRelease(name, answer.status->version, newest, level));
    }
    if (answer.status->state_version != newest_state) {
      findings->push_back(
          {Urgency::kWarning, name,
           absl::StrCat("it has version ", answer.status->state_version, " of the cluster state, and the newest is ",
                        newest_state),
           absl::StrCat("repeat henge doctor in a minute; if this stays, on ", name, ": systemctl restart henged")});
    }
  }
}

// Hints for a member that is up, and hints that have nearly reached their bound.
void CheckHints(const ExaminedCluster& cluster, std::vector<Finding>* findings) {
  const auto now = std::chrono::duration_cast<milliseconds>(cluster.now.time_since_epoch());
  for (const MemberAnswer& answer : cluster.answers) {
    if (!answer.status.ok()) continue;
    const NodeStatus& status = *answer.status;
    const std::string& name = answer.member->name;
    std::vector<std::string> targets;
    uint64_t bytes = 0;
    for (const PendingHintsView& pending : status.hints) {
      if (pending.hints == 0) continue;
      const std::string target = cluster.ring.state().NameOf(MemberId(pending.target));
      targets.push_back(target);
      bytes += pending.bytes;
      const milliseconds age = now - milliseconds(static_cast<int64_t>(pending.since_ms));
      const bool up = std::any_of(cluster.answers.begin(), cluster.answers.end(), [&](const MemberAnswer& other) {
        return other.member->id.value() == pending.target && other.status.ok();
      });
      if (!up || pending.since_ms == 0 || age < kHintAgeWarn) continue;
      const std::string kept = absl::StrCat("it has kept ", pending.hints, " hints for ", target, " for ",
                                            HumanDuration(std::chrono::duration<double>(age).count()));
      if (pending.awaited != 0 && pending.awaited != pending.target) {
        const std::string awaited = cluster.ring.state().NameOf(MemberId(pending.awaited));
        findings->push_back({Urgency::kWarning, name,
                             absl::StrCat(kept, ", because ", awaited, " needs them, too, and is down"),
                             absl::StrCat("start ", awaited, " or, if it is lost for good, henge cluster replace ",
                                          awaited, " NEW --force")});
        continue;
      }
      findings->push_back({Urgency::kWarning, name, absl::StrCat(kept, ", although ", target, " answers"),
                           absl::StrCat("check the network from ", name, " to ", target, "; on ", name,
                                        ": journalctl -u henged | grep ", target)});
    }
    const uint64_t most = status.figure("henge_hints_bytes_max");
    const double share = most == 0 ? 0 : static_cast<double>(bytes) / static_cast<double>(most);
    if (share < kHintShareWarn) continue;
    findings->push_back({share < kHintShareCritical ? Urgency::kWarning : Urgency::kCritical, name,
                         absl::StrCat("its hints fill ", Percent(share, 1),
                                      " of their bound: then other nodes must "
                                      "stand in, or writes fail"),
                         absl::StrCat("start ", absl::StrJoin(targets, ", "), ", or raise hints.bytes_max on ", name)});
  }
}

// Settings that should be equal on all members. Those that say where a member lives are not.
void CheckSettings(const ExaminedCluster& cluster, std::vector<Finding>* findings) {
  std::map<std::string, std::map<std::string, std::vector<std::string>>> members;  // by setting and value
  for (size_t i = 0; i < cluster.answers.size(); ++i) {
    if (!cluster.diagnoses[i].ok()) continue;
    for (const NodeDiagnosis::Setting& setting : cluster.diagnoses[i]->settings) {
      if (!setting.own) members[setting.name][setting.value].push_back(cluster.answers[i].member->name);
    }
  }
  for (const auto& [name, values] : members) {
    if (values.size() < 2) continue;
    std::vector<std::string> parts;
    for (const auto& [value, names] : values) parts.push_back(absl::StrCat(value, " on ", absl::StrJoin(names, ", ")));
    const auto most = std::max_element(values.begin(), values.end(),
                                       [](const auto& a, const auto& b) { return a.second.size() < b.second.size(); });
    findings->push_back({Urgency::kWarning, "cluster",
                         absl::StrCat("members differ in ", name, ": ", absl::StrJoin(parts, "; ")),
                         absl::StrCat("give all members the same, such as ", name, " = \"", most->first,
                                      "\", and restart those that change, one after the other")});
  }
}

void CheckDiagnosed(const ExaminedCluster& cluster, const Remedy& remedy, std::vector<Finding>* findings) {
  std::vector<std::string> silent;
  std::string why;
  bool lacks_way = false;           // to a member that has told only its status through another node
  std::vector<milliseconds> leads;  // of the members' clocks before this machine's
  for (size_t i = 0; i < cluster.answers.size(); ++i) {
    const MemberAnswer& member = cluster.answers[i];
    if (!member.status.ok()) continue;
    CheckClock(member, findings);
    CheckFiles(member, findings);
    CheckRedisSide(member.member->name, *member.status, findings);
    // An earlier diagnosis may hang with the disk, which CheckService has named.
    if (!cluster.diagnoses[i].ok() && member.status->state == "stalled") continue;
    if (!cluster.diagnoses[i].ok()) {
      silent.push_back(member.member->name);
      why = std::string(cluster.diagnoses[i].status().message());
      lacks_way = !member.status->relay.empty() && !absl::IsPermissionDenied(cluster.diagnoses[i].status());
      continue;
    }
    const NodeDiagnosis& diagnosis = *cluster.diagnoses[i];
    CheckMemory(member, diagnosis, findings);
    CheckDisk(member, diagnosis, remedy, findings);
    CheckCertificates(member, diagnosis, cluster.now, findings);
    CheckClusterClients(member, diagnosis, findings);
    CheckRestart(member, diagnosis, remedy, findings);
    if (std::chrono::abs(diagnosis.clock_ahead) > diagnosis.round_trip) leads.push_back(diagnosis.clock_ahead);
  }
  if (!silent.empty()) {
    findings->push_back({Urgency::kWarning, absl::StrJoin(silent, ", "),
                         absl::StrCat("settings, disks and certificates stay unchecked: ", why),
                         lacks_way
                             ? "run henge doctor where the members' own addresses can be reached"
                             : "use an administrator's --token-file or --tls-cert, and one version on all members"});
  }
  std::sort(leads.begin(), leads.end());
  const bool most_agree = leads.size() * 2 > cluster.answers.size();
  const milliseconds lead = most_agree ? leads[leads.size() / 2] : milliseconds(0);
  if (std::chrono::abs(lead) > kOwnClockWarn) {
    findings->push_back({Urgency::kWarning, "this machine",
                         absl::StrCat("its clock is ", HumanDuration(std::abs(static_cast<double>(lead.count())) / 1e3),
                                      lead.count() > 0 ? " behind" : " ahead of", " those of the members"),
                         "timedatectl set-ntp true"});
  }
}

}  // namespace

std::vector<Finding> CheckCluster(const ExaminedCluster& all) {
  std::vector<MemberAnswer> answers;
  MemberDiagnoses diagnoses;
  for (size_t i = 0; i < all.answers.size(); ++i) {
    if (HasLeft(all.answers[i])) continue;
    answers.push_back(all.answers[i]);
    diagnoses.push_back(all.diagnoses[i]);
  }
  const ExaminedCluster cluster{all.ring, answers, diagnoses, all.now};
  const Remedy remedy = RemedyOf(cluster);
  std::vector<Finding> findings;
  CheckReach(cluster, remedy, &findings);
  CheckService(cluster, &findings);
  CheckConnections(cluster, &findings);
  CheckReports(cluster, &findings);
  CheckCopies(cluster, remedy, &findings);
  CheckVersions(cluster, &findings);
  CheckDiagnosed(cluster, remedy, &findings);
  CheckHints(cluster, &findings);
  CheckSettings(cluster, &findings);
  CheckTablets(cluster, &findings);
  std::stable_sort(findings.begin(), findings.end(),
                   [](const Finding& a, const Finding& b) { return a.urgency > b.urgency; });
  return findings;
}

Examination Examine(const ExaminedCluster& all) {
  Examination examination;
  for (const MemberAnswer& answer : all.answers) {
    if (HasLeft(answer)) continue;
    ++examination.members;
    examination.answering += answer.status.ok() ? 1 : 0;
  }
  examination.findings = CheckCluster(all);
  return examination;
}

}  // namespace henge::cli
