#include "tools/cli/cluster/member_problems.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

void AddGossip(const std::string& name, const NodeStatus& status, std::vector<Problem>* problems) {
  const uint64_t forged = status.lately("henge_gossip_forged_total");
  const uint64_t unreadable = status.lately("henge_gossip_bad_messages_total");
  if (forged + unreadable == 0) return;
  problems->push_back({absl::StrCat("was sent just now ", unreadable, " gossip messages that it can't read and ",
                                    forged, " incarnations that no member can have"),
                       absl::StrCat("the log of ", name, " names the senders")});
}

void AddHints(const std::string& name, const NodeStatus& status, std::vector<Problem>* problems) {
  if (const uint64_t broken = status.figure("henge_hints_set_aside_total"); broken > 0) {
    problems->push_back(
        {absl::StrCat("has set ", broken, " broken hints aside"), "check its disk; the other owners have the records"});
  }
  if (const uint64_t unreadable = status.figure("henge_hints_unreadable"); unreadable > 0) {
    problems->push_back({absl::StrCat("can't read ", unreadable, " hints, as its disk is damaged"),
                         "check it; the other owners have the records"});
  }
  if (const uint64_t refused = status.lately("henge_hints_refused_total", "full"); refused > 0) {
    problems->push_back(
        {absl::StrCat("refuses hints, ", refused, " just now, as they have reached their bound (hints.bytes_max, ",
                      HumanBytes(status.figure("henge_hints_bytes_max")), ")"),
         "bring back their targets, or raise the bound"});
  }
  if (const uint64_t refused = status.lately("henge_hints_refused_total", "no member"); refused > 0) {
    problems->push_back({absl::StrCat("was sent ", refused,
                                      " hints just now for members that are not in the cluster, and refused them"),
                         absl::StrCat("the log of ", name, " names the sender; let that node catch up, or stop it")});
  }
}

void AddPeers(const std::string& name, const NodeStatus& status, std::vector<Problem>* problems) {
  for (const std::string& member : status.second_processes) {
    problems->push_back({absl::StrCat("refuses a second live process of ", member),
                         absl::StrCat("stop one of the two; the log of ", name, " says where the second one runs")});
  }
  if (const uint64_t refused = status.lately("henge_foreign_peers_refused_total"); refused > 0) {
    problems->push_back(
        {absl::StrCat("refuses peers of another cluster or version, or of no member, ", refused, " times just now"),
         absl::StrCat("the log of ", name, " names them")});
  }
  if (const uint64_t refused = status.lately("henge_unknown_calls_refused_total"); refused > 0) {
    problems->push_back({absl::StrCat("refuses calls, ", refused, " just now, of peers that its version doesn't know"),
                         "run versions that fit together"});
  }
  const uint64_t trees = status.lately("henge_aae_refused_total");
  const uint64_t by_peers = status.lately("henge_aae_rounds_refused_total");
  if (trees + by_peers > 0) {
    problems->push_back({absl::StrCat("has refused ", trees, " anti-entropy rounds just now, and its peers ", by_peers,
                                      " of its own, as their trees have other parameters"),
                         absl::StrCat("the log of ", name, " names them; differences are not repaired meanwhile")});
  }
}

void AddDifferences(const NodeStatus& status, std::vector<Problem>* problems) {
  // As for the alert HengeReplicasDiffer.
  constexpr uint64_t kDifferenceAgeMaxMs = 3'600'000;
  uint64_t oldest_ms = 0;
  for (const EntropyPeerView& peer : status.entropy) {
    if (!peer.unreachable) oldest_ms = std::max(oldest_ms, peer.oldest_ms.value_or(0));
  }
  if (oldest_ms <= kDifferenceAgeMaxMs) return;
  problems->push_back(
      {absl::StrCat("has differed from a live owner for ", HumanDuration(static_cast<double>(oldest_ms) / 1e3),
                    ", so some writes lack a copy"),
       "'henge entropy' shows whether that shrinks; if not, raise background.rate"});
}

// Returns what most of the node's rounds of reaping wait for, as the end of a sentence, or "" if they only lack time.
std::string ReapingWaitText(const NodeStatus& status) {
  const auto most = std::ranges::max_element(status.reaping_waits, {}, &ReapingWaitView::partitions);
  if (most == status.reaping_waits.end() || most->why == "next-round") return "";
  return absl::StrCat(" (", Escape(most->text), ")");
}

void AddThrottles(const NodeStatus& status, std::vector<Problem>* problems) {
  std::vector<std::string> limits;
  for (const FigureView& figure : status.figures) {
    const auto bucket = figure.labels.find("bucket");
    if (figure.name != "henge_reaping_write_limit" || figure.value == 0 || bucket == figure.labels.end()) continue;
    limits.push_back(absl::StrCat("bucket ", Escape(bucket->second), " to ", figure.value, " keys per second"));
  }
  // A node of 0.6 names no bucket, and no node names one in which the caller has no role.
  if (limits.empty() && status.lately("henge_reaping_slowdowns_total") > 0) limits.emplace_back("a bucket just now");
  for (const std::string& limit : limits) {
    problems->push_back(
        {absl::StrCat("throttles the writes of ", limit,
                      ", as its keys are deleted or expire faster than reaping erases them", ReapingWaitText(status)),
         "add cores or nodes, or write fewer short-lived keys; the limit ends by itself"});
  }
  if (const uint64_t delay_us = status.figure("henge_copy_write_delay_microseconds"); delay_us > 0) {
    problems->push_back({absl::StrCat("throttles writes by ", delay_us,
                                      " microseconds for each key, as they outrun the copy of a conversion or a split"),
                         "that ends with the copy; write less meanwhile"});
  }
  if (const uint64_t queues = status.figure("henge_pubsub_full_queues"); queues > 0) {
    problems->push_back({absl::StrCat("throttles publishers, as their messages outrun the link to ", queues,
                                      queues == 1 ? " member" : " members", " with subscribers"),
                         "look for a slow member or link, or publish less"});
  }
}

}  // namespace

MetricReader MetricsOf(const NodeStatus& status) {
  return [&status](std::string_view name) { return status.figure(name); };
}

std::vector<Problem> ProblemsOf(const std::string& name, const NodeStatus& status) {
  std::vector<Problem> problems = ProblemsOfMetrics(name, MetricsOf(status));
  if (status.state == "recovering") {
    problems.push_back(
        {absl::StrCat("is rebuilding its data, and answers no reads of ", status.recovering_partitions, " partitions"),
         "stop no other member until it is done; 'henge wait-converged' waits for that"});
  } else if (status.state == "serving" && !status.not_ready.empty()) {
    problems.push_back({absl::StrCat("is not ready (", status.not_ready, ")"), "stop no other member until it is"});
  }
  AddGossip(name, status, &problems);
  AddHints(name, status, &problems);
  AddPeers(name, status, &problems);
  AddDifferences(status, &problems);
  AddThrottles(status, &problems);
  if (const uint64_t alone = status.lately("henge_typed_replies_total", "false"); alone > 0) {
    problems.push_back({absl::StrCat("has served typed keys without a majority, ", alone, " times just now"),
                        "bring back the other owners; until then locks and rate limits hold for each side alone"});
  }
  if (const uint64_t collisions = status.figure("henge_dot_collisions_total"); collisions > 0) {
    problems.push_back({absl::StrCat("has seen ", collisions, " versions under a reused identity"),
                        "a store was copied or restored behind the cluster's back: find out which member runs on a "
                        "copy, and start it with an empty data directory",
                        /*critical=*/true});
  }
  return problems;
}

}  // namespace henge::cli
