// The operator's policy for the number of nodes. A plain value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/base/time.h"

namespace henge::autoscale {

struct Policy {
  // A load above one of these targets calls for another node. At least one is given.
  std::optional<double> cpu;       // of the CPU time that the average node may use, 0..1
  std::optional<double> requests;  // that the average node gets each second
  std::optional<double> disk;      // of the room for data on the fullest node, 0..1
  std::optional<Duration> p99;     // time that 99 of 100 requests stay below

  uint32_t nodes_min = 0;  // 0 = as many as each key has replicas
  uint32_t nodes_max = 0;
  // A node goes only if the others would then stay below each target by this share of it.
  double hysteresis = 0.2;

  Duration interval = std::chrono::seconds(10);  // between two looks at the cluster
  Duration window = std::chrono::minutes(1);     // over which the load is measured
  Duration cool_down = std::chrono::minutes(5);  // from the end of a change to the next one
  // For a node to come or to end after the scale command was called.
  Duration patience = std::chrono::minutes(5);
  std::string name_prefix = "n";  // of new nodes; a number follows
  // Only the member with the highest number may go, as in a StatefulSet of Kubernetes.
  bool remove_last = false;
  // `cpu` is a share of at most so many cores. A node without a quota would count all those of its machine.
  std::optional<double> cores;
};

// The number that follows the policy's prefix in a member's name; none for any other name.
std::optional<uint32_t> NumberInName(const Policy& policy, const std::string& name);

// INVALID_ARGUMENT for a policy that contradicts itself, with the reason and the option to change.
absl::Status CheckPolicy(const Policy& policy);
// The same for the cluster that it is meant for, whose keys have `replicas` copies.
absl::Status CheckPolicyFor(const Policy& policy, uint32_t replicas);

}  // namespace henge::autoscale
