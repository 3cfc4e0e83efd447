#include "tools/chaos/cluster/convergence.h"

#include <algorithm>
#include <thread>

#include "absl/strings/str_cat.h"
#include "henge/admin.h"

namespace henge::chaos {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds kAnswerTimeMax{2000};
constexpr milliseconds kPollPause{250};
constexpr std::chrono::seconds kFormingTime{60};

std::string MissingAt(const NodeStatus& status, milliseconds since) {
  if (status.state != "serving") return absl::StrCat("is ", status.state);
  for (const PeerView& peer : status.peers) {
    if (!peer.connected) return absl::StrCat("has no connection to member ", peer.member);
    if (peer.liveness != "alive") return absl::StrCat("believes member ", peer.member, " ", peer.liveness);
  }
  const auto since_unix = std::chrono::system_clock::now().time_since_epoch() - since;
  for (const PendingHintsView& hints : status.hints) {
    // Under load there are always some new ones.
    const bool old = milliseconds(hints.since_ms) <= since_unix;
    if (hints.hints > 0 && old) return absl::StrCat("keeps ", hints.hints, " hints for member ", hints.target);
  }
  // Also those that it copies for a move.
  const uint64_t recovering = status.figure("henge_aae_recovering_partitions");
  if (recovering > 0) return absl::StrCat("is recovering ", recovering, " partitions");
  for (const EntropyPeerView& peer : status.entropy) {
    if (peer.leaves_differing > 0) {
      return absl::StrCat("differs from member ", peer.member, " in ", peer.leaves_differing, " segments");
    }
    if (!peer.finished_ms.has_value() || static_cast<int64_t>(*peer.finished_ms) >= since.count()) {
      return absl::StrCat("has not compared all with member ", peer.member);
    }
  }
  return "";
}

// The reason why the node doesn't hold all that was written before `since`.
std::string LacksAt(const std::string& address, steady_clock::time_point since, const AdminOptions& options) {
  const absl::StatusOr<NodeStatus> status = FetchNodeStatus(address, options);
  if (!status.ok()) return absl::StrCat(address, " does not answer: ", status.status().ToString());
  const auto passed = std::chrono::duration_cast<milliseconds>(steady_clock::now() - since).count();
  if (status->state != "serving") return absl::StrCat(status->name, " is ", status->state);
  // Under load there are always some that came a moment ago.
  const auto now_ms = std::chrono::duration_cast<milliseconds>(std::chrono::system_clock::now().time_since_epoch());
  for (const PendingHintsView& kept : status->hints) {
    const bool old = static_cast<int64_t>(kept.since_ms) <= now_ms.count() - passed;
    if (kept.hints > 0 && old) return absl::StrCat(status->name, " keeps hints for member ", kept.target);
  }
  for (const EntropyPeerView& peer : status->entropy) {
    const bool settled = peer.settled_ms.has_value() && static_cast<int64_t>(*peer.settled_ms) < passed;
    if (!settled) return absl::StrCat(status->name, " has not compared all with member ", peer.member);
  }
  return "";
}

}  // namespace

std::string Missing(const std::vector<std::string>& client_addresses, steady_clock::time_point since,
                    const TlsOptions& tls) {
  for (const std::string& address : client_addresses) {
    const auto passed = std::chrono::duration_cast<milliseconds>(steady_clock::now() - since);
    const absl::StatusOr<NodeStatus> status = FetchNodeStatus(address, {kAnswerTimeMax, tls});
    if (!status.ok()) return absl::StrCat(address, " does not answer: ", status.status().ToString());
    const std::string missing = MissingAt(*status, passed);
    if (!missing.empty()) return absl::StrCat(status->name, " ", missing);
  }
  return "";
}

absl::Status AwaitCondition(steady_clock::duration time, const std::function<std::string()>& missing) {
  const auto limit = steady_clock::now() + time;
  for (;;) {
    const std::string text = missing();
    if (text.empty()) return absl::OkStatus();
    if (steady_clock::now() >= limit) return absl::DeadlineExceededError(text);
    std::this_thread::sleep_for(kPollPause);
  }
}

absl::Status AwaitConverged(const std::vector<std::string>& client_addresses, steady_clock::time_point since,
                            steady_clock::time_point limit, const TlsOptions& tls) {
  return AwaitCondition(limit - steady_clock::now(), [&] { return Missing(client_addresses, since, tls); });
}

absl::Status AwaitCaughtUp(const std::vector<std::string>& client_addresses, steady_clock::duration time,
                           const TlsOptions& tls) {
  const auto since = steady_clock::now();
  auto next_order = since;
  return AwaitCondition(time, [&] {
    if (steady_clock::now() >= next_order) {
      // discarded: a node that misses the order compares later by itself.
      for (const std::string& node : client_addresses) CompareReplicas(node, {kAnswerTimeMax, tls}).IgnoreError();
      next_order = steady_clock::now() + kAnswerTimeMax;
    }
    for (const std::string& address : client_addresses) {
      if (std::string lacks = LacksAt(address, since, {kAnswerTimeMax, tls}); !lacks.empty()) return lacks;
    }
    return std::string();
  });
}

absl::Status AwaitFormed(const std::vector<std::string>& client_addresses, const TlsOptions& tls) {
  return AwaitNodes(client_addresses, kFormingTime, tls, [](const NodeStatus& status) {
    const bool whole = status.state_version > 1 && status.recovering_partitions == 0;
    return whole && std::ranges::all_of(status.peers, &PeerView::connected) ? "" : "the cluster has not formed";
  });
}

absl::Status AwaitErased(const std::vector<std::string>& client_addresses, steady_clock::duration time,
                         const TlsOptions& tls) {
  return AwaitNodes(client_addresses, time, tls, [](const NodeStatus& status) -> std::string {
    uint64_t left = 0;
    for (const BucketKeysView& keys : status.keys) left += keys.records - keys.live;
    if (left == 0) return "";
    return absl::StrCat(left, " deleted records are left",
                        status.reaping_waits.empty() ? "" : ": " + status.reaping_waits[0].text);
  });
}

absl::Status AwaitNodes(const std::vector<std::string>& client_addresses, steady_clock::duration time,
                        const TlsOptions& tls, const std::function<std::string(const NodeStatus&)>& missing) {
  return AwaitCondition(time, [&] {
    for (const std::string& address : client_addresses) {
      const absl::StatusOr<NodeStatus> status = FetchNodeStatus(address, {kAnswerTimeMax, tls});
      if (!status.ok()) return absl::StrCat(address, " does not answer: ", status.status().ToString());
      if (const std::string text = missing(*status); !text.empty()) return absl::StrCat(status->name, ": ", text);
    }
    return std::string();
  });
}

}  // namespace henge::chaos
