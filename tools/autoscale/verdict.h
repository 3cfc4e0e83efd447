// The change that the policy wants for the load of a cluster, and the rules that hold it back.
//
// Pure: from values to a verdict.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "tools/autoscale/cluster_look.h"
#include "tools/autoscale/load_meter.h"
#include "tools/autoscale/policy.h"

namespace henge::autoscale {

enum class Wish : uint8_t { kStay, kGrow, kShrink };
const char* NameOf(Wish wish);

struct Hold {
  // nodes-max, nodes-min, replicas, cool-down, other-autoscaler, other-change, staged-change, broken-rule, zones,
  // not-converged, paused, together.
  const char* rule;
  std::string text;
};

// A load at which so many nodes were too slow, although no other target was passed.
struct SlowLoad {
  uint32_t nodes = 0;
  double requests = 0;  // of the whole cluster, each second

  bool operator==(const SlowLoad&) const = default;
};

struct Past {
  std::optional<Duration> since_change;  // none: there was no change
  std::optional<SlowLoad> slow;          // when p99 alone last called for a node
  bool returned = false;                 // Journal::returned
  std::string rival;                     // the claim of another autoscaler that goes first; empty: there is none
};

struct Verdict {
  Wish wish = Wish::kStay;
  std::string why;
  std::vector<Hold> holds;         // none: the wish may be fulfilled now
  std::string leaver;              // of kShrink: who would go
  std::optional<SlowLoad> slowed;  // p99 alone calls for a node
};

// A cluster may grow while a member is down, hints wait or replicas differ: overload causes just that. It may shrink
// only if all replicas hold the same.
Verdict Judge(const Policy& policy, const Load& load, const ClusterLook& look, const Past& past);

// Why a cluster that is shrinking needs its node after all; empty if it doesn't. `requests_before`: of the whole
// cluster, when the shrinking began. The moves cost CPU time and latency themselves, so these count only with more
// requests.
std::string WhyOverloaded(const Policy& policy, const Load& load, std::optional<double> requests_before);

inline constexpr char kMovesArePaused[] = "the moves are paused, and wait for 'henge cluster resume'";

// What an operator has to do about ClusterLook::staged.
std::string TextOfStaged(const ClusterLook& look);

// "CPU 45 %, 812 requests/s on the average node; ...": for people.
std::string TextOf(const Load& load);
// In whole units.
std::string TextOf(Duration duration);

}  // namespace henge::autoscale
