// I20: in strict mode with R + W > N a key is a regular register that holds siblings.
//
// Some order of the writes must explain each strict read. In that order, writes acknowledged before the read began come
// before the read. Concurrent writes, and those of unknown outcome, may come before it or not. No write comes before
// one that its writer had seen. Each write replaces what its writer had seen, and stands beside the rest.
//
// No strict read shows less than one that ended before it began (P14). A value that the earlier read showed counts as
// written. A value that it found replaced stays replaced. With one writer the register is therefore linearizable.
//
// The search follows Wing and Gong, but over sets of writes instead of sequences: the order within a set does not
// change its result. It relies on what clients sent and saw, and on virtual time. Pure.
#pragma once

#include "tests/sim/checkers/checkers.h"
#include "tests/sim/checkers/history.h"

namespace henge::sim {

void CheckRegular(const History& history, Violations* out);

}  // namespace henge::sim
