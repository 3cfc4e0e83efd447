// How a coordinator rates a replica, and how long it waits for it. Pure.
//
// All waits derive from the replica's p95. Twice the p95 covers a request that was queued behind another one. kSlack
// covers a replica whose p95 is not known yet, and short pauses of a busy machine.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/base/backoff.h"
#include "core/base/time.h"

namespace henge {

enum class Standing : uint8_t {
  kWell,          // answers in time
  kLate,          // was late the last time: asked last, and not waited for if there is another replica
  kDisqualified,  // was late several times in a row: asking another one instead costs no budget
  kSilent,        // disqualified, and has answered nothing for a while
  kDead,          // gossip holds it dead
};

inline constexpr Duration kSlack = std::chrono::milliseconds(20);
// The least wait for a replica that may be out of reach. A mutation may take this much longer than a read.
inline constexpr Duration kPatienceMin = std::chrono::milliseconds(100);

// The pauses before a request asks a replica again. After a refusal the first pause is short, and each further one is
// longer. A silent replica first gets its usual time. Each pause is well below half a second, so that each request
// notices a replica that is back for that long.
inline constexpr Duration kPauseFirst = std::chrono::milliseconds(10);
inline constexpr Duration kPauseMax = std::chrono::milliseconds(200);
inline constexpr Duration kSilentPauseMax = std::chrono::milliseconds(300);

// If gossip holds a replica alive, but it has answered this node nothing for this long, then only this node doesn't
// reach it. Gossip suspects a replica that stopped sooner than that.
inline constexpr Duration kStallMax = std::chrono::seconds(3);

// How long to wait for work that takes at most `p95` in 95 % of all cases.
constexpr Duration PatienceWith(Duration p95) { return 2 * p95 + kSlack; }

// How long to wait for a mutation that another node coordinates. It may begin with a read for its op_id, and then wait
// for a fallback. A strict one waits for its owners instead. It gets a third of the time that is left, so that two more
// nodes can try.
constexpr Duration PatienceWithMutation(Duration read_p95, Duration write_p95, bool strict, Duration time_left) {
  const Duration usual = PatienceWith(read_p95 + write_p95) + kPatienceMin;
  return strict ? std::max(usual, time_left / 3) : usual;
}

// How long a request waits for a replica after it has asked all others. None: until its deadline, because the replica
// can be reached.
//
// `seen` is the standing by this node's own requests. `held_dead` is the opinion of gossip. Gossip alone may be wrong,
// so the replica still gets its time. If earlier requests have confirmed it, or found the replica silent, later ones
// need not wait as long. A read then gives up `at_once`, but only while other replicas answer. If none does, this node
// may be the one that was cut off (P39).
constexpr std::optional<Duration> PatienceBeforeLeaving(Standing seen, bool held_dead, bool at_once, Duration p95) {
  const bool confirmed = seen == Standing::kSilent || (held_dead && seen == Standing::kDisqualified);
  if (confirmed) return at_once ? Duration{0} : p95;
  if (!held_dead) return std::nullopt;
  return std::max(kPatienceMin, PatienceWith(p95));
}

// The pause before a request asks a replica again. The replica has `refused` the last attempt, or is silent.
constexpr Duration PauseBeforeRepeat(bool refused, int repeats, Duration p95) {
  if (refused) return std::min(kPauseMax, BackoffAfter(repeats, kPauseFirst, 10));
  return std::clamp(PatienceWith(p95), kPatienceMin, kSilentPauseMax);
}

}  // namespace henge
