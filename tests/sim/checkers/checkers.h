// The checkers of a run, one function for each invariant (docs/internals/design/0004-hazards-and-invariants.md).
//
// Pure functions from the history and the final states to violations. monitor.h checks what must hold during the run.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/model/versions/object.h"
#include "tests/sim/checkers/history.h"

namespace henge::sim {

struct Violation {
  std::string invariant;  // "I1"
  std::string what;
};
using Violations = std::vector<Violation>;

// By key: the record of each owner after the heal, in the order of the preference list. Empty where an owner has none.
using FinalStates = std::map<std::string, std::vector<Object>>;

// I1: every acknowledged put is present at the end, or a present version descends from it by what clients observed.
void CheckNoAckedWriteLost(const History& history, const FinalStates& finals, Violations* out);
// I1, for touches: each version that an acknowledged touch reached has its expiry, or that of a later touch. `stamps`
// tells which versions got an expiry, and with which stamps.
using StampsFn = std::function<std::map<Dot, uint64_t>(int64_t expires_at_ms)>;
void CheckNoAckedTouchLost(const History& history, const FinalStates& finals, const StampsFn& stamps, Violations* out);
// I1, the reader's side: the final reads show exactly the live versions of the merged final records. A version may
// expire for the node that answers, and not for another one.
void CheckFinalReads(const History& history, const FinalStates& finals, Violations* out);
// I26: no read shows a value that had expired by the clock of the node that answered. Not judged if a touch changed the
// expiry.
void CheckExpiries(const History& history, Violations* out);
// I2: every value that was read had been written to that key before, by a write that did not fail.
void CheckNoPhantoms(const History& history, Violations* out);
// I3: the records of all owners are equal, for keys that were read after the heal.
void CheckConvergence(const FinalStates& finals, Violations* out);
// I4: no read shows a version that the writer of another shown version had seen. Its context covers all that it shows.
void CheckCausality(const History& history, Violations* out);
// I8: a key has no more siblings than concurrent writers. One client that writes in sequence leaves one.
void CheckSiblingBound(const History& history, Violations* out);

// `disk_lost`: a disk was wiped in the run. Until that replica has recovered, a reader may miss its own writes, so I8
// sets no limit.
Violations CheckAll(const History& history, const FinalStates& finals, bool disk_lost);

}  // namespace henge::sim
