// The state of a cluster at one time, as far as the number of its nodes depends on it. Plain values.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace henge::autoscale {

// The counters of a node since its start, and its resources.
struct NodeTotals {
  struct Bucket {
    double up_to_s = 0;  // infinite in the last one
    uint64_t count = 0;  // without those of the buckets before
  };
  uint64_t uptime_s = 0;
  double cpu_seconds = 0;
  std::optional<double> cores;  // that it may use; none: it doesn't say
  uint64_t requests = 0;
  std::vector<Bucket> durations;  // of the requests
  uint64_t data_bytes = 0;
  uint64_t free_bytes = 0;  // on the disk of the data

  // A together bucket lies in one partition, its home, which other such buckets may share.
  struct Together {
    uint32_t home = 0;
    uint64_t commands = 0;
    uint64_t records = 0;
    uint64_t home_bytes = 0;  // of all buckets in the home; estimated
  };
  std::map<std::string, Together> together = {};  // by the name of the bucket
  uint64_t records = 0;
  uint64_t typed_requests = 0;  // of `requests`: those with commands, also if it has only forwarded them
  uint64_t typed_commands = 0;  // that it has run as a sequencer
};

// The weight of a member until an operator changes it.
inline constexpr uint32_t kFirstWeight = 100;

struct NodeLook {
  enum class Status : uint8_t {
    kJoining,  // the others have not reached it yet
    kMember,
    kLeaving,  // its data goes to others
    kRemoved,  // it has no data any more, and stays until all others know that
  };
  std::string name;
  uint32_t id = 0;  // a later member has a higher one
  std::string zone;
  uint32_t weight = kFirstWeight;
  Status status = Status::kMember;
  bool owns = false;                 // partitions, or is about to get some
  bool owns_later = false;           // once the present moves have ended
  std::string address;               // for clients
  uint64_t store = 0;                // the id of its data directory
  std::optional<NodeTotals> totals;  // none: it doesn't answer

  bool answers() const { return totals.has_value(); }
  // A member that could have data, and has none yet.
  bool IsIdle() const { return status == Status::kMember && !owns; }
};

struct ClusterLook {
  uint64_t version = 0;  // of the cluster state
  uint32_t replicas = 0;
  std::vector<NodeLook> nodes;
  uint32_t moving = 0;  // partitions
  bool paused = false;  // their moves
  // The next plan; empty while partitions move.
  uint32_t copies_planned = 0;
  std::vector<std::string> broken_rules;
  std::string refusal;      // why there is no plan; empty if there is one
  std::string unconverged;  // why the replicas may differ; empty: they hold the same
  // The plan would change the present owners even if nobody came or went: an operator has changed a weight, a zone
  // or the number of copies, or copies are missing.
  bool staged = false;
  // Of the autoscalers that want to change the cluster, the oldest first. Only the first one may.
  std::vector<std::string> claims;
  // Whether the process still answers that Autoscaler::ending() names.
  bool ending_answers = false;

  const NodeLook* Find(std::string_view name) const {
    const auto at =
        std::find_if(nodes.begin(), nodes.end(), [name](const NodeLook& node) { return node.name == name; });
    return at == nodes.end() ? nullptr : &*at;
  }
};

}  // namespace henge::autoscale
