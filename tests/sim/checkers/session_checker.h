// Checks what a client may expect across its own requests: I7 (deleted values stay deleted) and I9 (the four session
// guarantees, as far as its requests ask for them).
//
// There is no session token: a session is one client with its contexts. Contexts give writes-follow-reads and monotonic
// writes. Strict requests with R + W > N give read-your-writes and monotonic reads; sloppy requests promise neither.
// Pure functions.
#pragma once

#include "tests/sim/checkers/checkers.h"
#include "tests/sim/checkers/history.h"

namespace henge::sim {

// I7: after an acknowledged delete, no final read shows a value that the delete had seen, or one that such a value had
// replaced. After a strict delete, the same client's later strict reads don't show them either.
void CheckNoResurrection(const History& history, Violations* out);

// I9 for strict requests: a client's read shows every write that was acknowledged to the client before, and all that it
// had read before. Versions that descend from these count as well.
void CheckSessions(const History& history, Violations* out);

// I9 for all requests: the context of a reply covers everything that the writers of its values had seen, with their own
// writes. A write with this context therefore replaces all of that.
void CheckContextsFollow(const History& history, Violations* out);

}  // namespace henge::sim
