// The checker of last-writer-wins buckets (P9). A write may be lost there, but only to a later stamp, and never to a
// version that its writer had seen.
#pragma once

#include <functional>

#include "core/model/versions/dot.h"
#include "core/model/versions/object.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/checkers/history.h"

namespace henge::sim {

// The dots of a mutation, the version that was committed under a dot, or null, and whether that one was reaped.
struct LwwVersions {
  std::function<std::vector<Dot>(MutationId)> dots_of;
  std::function<const Sibling*(const Dot&)> version_of;
  std::function<bool(const std::string& key, const Dot&)> reaped = [](const auto&, const Dot&) { return false; };
};

// `finals` holds keys of such buckets. I3: all replicas are equal and hold one version. I1: that version is no older
// than any acknowledged one, no writer of an acknowledged one had seen it, and final reads show it. I4: a write is
// stamped above every version that its writer had seen, and no read shows two values. Reaped versions count for
// nothing: nobody knows their stamps any more. CheckNoPhantoms judges I2 for all buckets.
void CheckLastWriterWins(const History& history, const FinalStates& finals, const LwwVersions& versions,
                         Violations* out);

}  // namespace henge::sim
