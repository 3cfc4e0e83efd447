// entropy: shows how far the replicas differ, as each node knows it. wait-converged: waits until they are equal.
#include <CLI/App.hpp>
#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "henge/admin.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/convergence.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds kPollInterval{200};
constexpr milliseconds kAnswerTimeMax{2000};
constexpr milliseconds kAnswerTimeMin(200);

// The bounds of an age.
std::string AgeBetween(const std::optional<uint64_t>& least_ms, const std::optional<uint64_t>& most_ms) {
  if (!least_ms.has_value()) return "-";
  const std::string least = HumanDuration(static_cast<double>(*least_ms) / 1000);
  if (!most_ms.has_value()) return absl::StrCat(least, " or more");
  return absl::StrCat(least, " to ", HumanDuration(static_cast<double>(*most_ms) / 1000));
}

std::string Age(const std::optional<uint64_t>& age_ms) {
  return age_ms.has_value() ? HumanDuration(static_cast<double>(*age_ms) / 1000) : "-";
}

// How two nodes compare, in two words.
const char* PairState(const std::vector<MemberAnswer>& answers, const MemberAnswer& answer,
                      const EntropyPeerView& peer) {
  const MemberAnswer* other = AnswerOf(answers, peer.member);
  if (other == nullptr || !other->status.ok()) return "not reachable";
  if (EqualNow(answers, answer, peer)) return "equal";
  if (peer.unreachable) return "not reachable";
  if (peer.leaves_differing > 0) return "differ";
  return peer.finished_ms.has_value() ? "being written" : "never compared";
}

void PrintTable(Context& context, const ClusterState& state, const std::vector<MemberAnswer>& answers) {
  using Align = Table::Align;
  Table table({{"NODE"},
               {"PEER"},
               {"STATE"},
               {"SEGMENTS DIFFERING", Align::kRight},
               {"OLDEST WRITE", Align::kRight},
               {"REPAIRED IN", Align::kRight},
               {"LAST COMPARED", Align::kRight}});
  for (const MemberAnswer& answer : answers) {
    if (!answer.status.ok()) {
      table.AddRow({answer.member->name, "-", "not reachable", "-", "-", "-", "-"});
      continue;
    }
    for (const EntropyPeerView& peer : answer.status->entropy) {
      const std::string pair = PairState(answers, answer, peer);
      const bool differ = peer.leaves_differing > 0;
      const bool known = differ || (peer.finished_ms.has_value() && pair != "not reachable");
      std::string repaired_in = "-";
      if (differ) repaired_in = peer.convergence_ms.has_value() ? Age(peer.convergence_ms) : "unknown";
      table.AddRow({answer.member->name, state.NameOf(MemberId(peer.member)), pair,
                    known ? absl::StrCat(peer.leaves_differing) : "unknown",
                    AgeBetween(peer.oldest_ms, peer.oldest_max_ms), repaired_in,
                    peer.finished_ms.has_value() ? Age(peer.finished_ms) + " ago" : "never"});
    }
  }
  table.Print(context.out());
  context.out() << '\n';
  uint64_t hints = 0;
  for (const MemberAnswer& answer : answers) {
    if (!answer.status.ok()) continue;
    const uint64_t here = answer.status->figure("henge_aae_keys_repaired_total", "here");
    const uint64_t there = answer.status->figure("henge_aae_keys_repaired_total", "peer");
    if (here + there > 0) {
      context.out() << answer.member->name << " has repaired " << here << " records here and " << there
                    << " at its peers since its start\n";
    }
    hints += HintsOf(*answer.status);
  }
  context.out() << hints << (hints == 1 ? " hint is pending\n" : " hints are pending\n");
  const std::string missing = FindDifference(state, answers);
  context.out() << (missing.empty() ? "CONVERGED: all replicas hold equal records" : "NOT CONVERGED: " + missing)
                << '\n';
}

Json EntropyJson(const ClusterState& state, const std::vector<MemberAnswer>& answers, const MemberAnswer& answer) {
  const NodeStatus& status = *answer.status;
  Json json = {{"figures", FiguresJson(status, "henge_aae_")}};
  json["hints_pending"] = HintsOf(status);
  json["recovering_partitions"] = status.recovering_partitions;
  json["figures"].update(FiguresJson(status, "henge_scrub_"));
  json["figures"].update(FiguresJson(status, "henge_entropy_"));  // the names of release 0.1
  json["peers"] = Json::array();
  for (const EntropyPeerView& peer : status.entropy) {
    Json view = {{"name", state.NameOf(MemberId(peer.member))}, {"segments_differing", peer.leaves_differing}};
    view["state"] = PairState(answers, answer, peer);
    view["partitions_differing"] = peer.partitions_differing;
    view["partitions"] = Json::array();
    for (const auto& one : peer.partitions) {
      view["partitions"].push_back({{"partition", one.partition}, {"segments", one.segments}});
    }
    if (peer.oldest_ms.has_value()) view["oldest_ms"] = *peer.oldest_ms;
    if (peer.oldest_max_ms.has_value()) view["oldest_max_ms"] = *peer.oldest_max_ms;
    if (peer.convergence_ms.has_value()) view["convergence_ms"] = *peer.convergence_ms;
    if (peer.finished_ms.has_value()) view["last_round_ms"] = *peer.finished_ms;
    if (peer.settled_ms.has_value()) view["settled_ms"] = *peer.settled_ms;
    json["peers"].push_back(std::move(view));
  }
  return json;
}

void PrintPartitions(Context& context, const ClusterState& state, const std::vector<MemberAnswer>& answers) {
  using Align = Table::Align;
  Table table({{"PARTITION", Align::kRight}, {"NODE"}, {"PEER"}, {"SEGMENTS DIFFERING", Align::kRight}});
  uint64_t left_out = 0;
  for (const MemberAnswer& answer : answers) {
    if (!answer.status.ok()) continue;
    for (const EntropyPeerView& peer : answer.status->entropy) {
      left_out += peer.partitions_differing - peer.partitions.size();
      for (const auto& one : peer.partitions) {
        table.AddRow({absl::StrCat(one.partition), answer.member->name, state.NameOf(MemberId(peer.member)),
                      absl::StrCat(one.segments)});
      }
    }
  }
  context.out() << '\n';
  table.Print(context.out());
  if (left_out > 0) context.out() << "and " << left_out << " more that differ in fewer segments\n";
}

void PrintJson(Context& context, const ClusterState& state, const std::vector<MemberAnswer>& answers) {
  Json json = Json::array();
  for (const MemberAnswer& answer : answers) {
    Json member = {{"name", answer.member->name}, {"reachable", answer.status.ok()}};
    if (answer.status.ok()) {
      member["entropy"] = EntropyJson(state, answers, answer);
    } else {
      member["error"] = std::string(answer.status.status().message());
    }
    json.push_back(std::move(member));
  }
  context.out() << PrettyJson(json) << '\n';
}

ExitCode Entropy(Context& context, bool by_partition) {
  auto ring = FetchRing(context);
  if (!ring.ok()) return context.Fail(ring.status());
  const std::vector<MemberAnswer> answers = AskMembers(ring->state(), context.ForAdmin());
  if (context.output() == Output::kJson) {
    PrintJson(context, ring->state(), answers);
  } else {
    PrintTable(context, ring->state(), answers);
    if (by_partition) PrintPartitions(context, ring->state(), answers);
  }
  return ExitCode::kOk;
}

// Asks all members to compare now. One that can't will do so in its own time, and the next look shows it. An error if
// this client may not ask.
absl::Status PromptComparisons(const ClusterState& state, const AdminOptions& options) {
  std::vector<std::future<absl::Status>> asked;
  asked.reserve(state.members.size());
  for (const Member& member : state.members) {
    asked.push_back(std::async(std::launch::async, CompareReplicas, member.client_address,
                               ForMember(options, state.origin(), member.id)));
  }
  absl::Status refused;
  for (std::future<absl::Status>& one : asked) {
    absl::Status answer = one.get();
    if (absl::IsPermissionDenied(answer) || absl::IsUnauthenticated(answer)) refused = std::move(answer);
  }
  return refused;
}

// With -o json: one document, whatever the end.
ExitCode EndWait(Context& context, const std::string& missing, milliseconds waited) {
  const absl::Status status =
      missing.empty() ? absl::OkStatus() : absl::DeadlineExceededError(absl::StrCat("not converged: ", missing));
  if (context.output() == Output::kJson) {
    Json json = {{"converged", missing.empty()}, {"waited_ms", waited.count()}};
    if (!missing.empty()) json["missing"] = missing;
    context.out() << PrettyJson(json) << '\n';
    return ExitCodeOf(status);
  }
  if (!status.ok()) return context.Fail(status);
  context.Say(absl::StrCat("converged after ", HumanDuration(static_cast<double>(waited.count()) / 1000)));
  return ExitCode::kOk;
}

ExitCode WaitConverged(Context& context) {
  auto ring = FetchRing(context);
  if (!ring.ok()) return context.Fail(ring.status());
  context.StayIn(ring->state().origin());
  const milliseconds patience = context.flags().timeout;
  const Clock::time_point began = Clock::now();
  const auto since_begin = [began] { return std::chrono::duration_cast<milliseconds>(Clock::now() - began); };
  // A member that keeps silent takes no longer than the command may.
  const auto for_look = [&] {
    AdminOptions options = context.ForAdmin();
    options.timeout = std::clamp(patience - since_begin(), kAnswerTimeMin, kAnswerTimeMax);
    return options;
  };
  for (;;) {
    const absl::Status prompted = PromptComparisons(ring->state(), for_look());
    if (!prompted.ok()) return context.Fail(prompted);
    // Before the question: a comparison that began later than this wait is younger in every answer.
    const milliseconds waited = since_begin();
    const std::string missing = FindObstacle(ring->state(), AskMembers(ring->state(), for_look()), waited);
    if (missing.empty() || waited >= patience) return EndWait(context, missing, waited);
    std::this_thread::sleep_for(kPollInterval);
  }
}

}  // namespace

void DeclareEntropyCommands(CLI::App& app, Action& chosen) {
  CLI::App* entropy =
      app.add_subcommand("entropy", "Show each node's anti-entropy status: how much the replicas differ");
  auto by_partition = std::make_shared<bool>(false);
  entropy->add_flag("--partitions", *by_partition, "List the partitions that differ, too");
  entropy->callback([&chosen, by_partition] {
    chosen = [by_partition](Context& context) { return Entropy(context, *by_partition); };
  });
  CLI::App* wait = app.add_subcommand("wait-converged",
                                      "Wait, up to --timeout, until all replicas hold all that was written before");
  wait->footer(
      "Converged means: every member answers and is ready, none keeps hints, and each two hold equal records.\n"
      "They may still differ in writes that began after this command. Exit status: 0 converged, 4 not in time.");
  wait->callback([&chosen] { chosen = WaitConverged; });
}

}  // namespace henge::cli
