// The conflict policies of buckets, and the merge that follows them.
//
// Pure. To merge two records of one key, call MergeRecord or RecordIncludes with the policy of the key's bucket
// (Ring::ConflictOf). Object::Merge could remove the last version of a record in an lww bucket (P9).
#pragma once

#include <cstdint>

#include "core/model/versions/object.h"

namespace henge {

// Chosen when a bucket is made, and never changed (P34).
enum class ConflictPolicy : uint8_t {
  kSiblings = 0,        // versions that no writer has seen together all stay
  kLastWriterWins = 1,  // only the version with the greatest (stamp, dot) stays: lossy
  kNone = 2,            // a linearizable bucket: merged in the same way, but the stamps are ballots, and move no clock
};

// Joins `from` into `into`; returns whether `into` changed. Under each policy this is commutative, associative,
// idempotent and canonical, and a record with a version never becomes one without (P1, P9). The one
// exception is a last writer's version that a retry overrules (P62). The order of merges then decides whether the
// concurrent versions that it has beaten count, but the replicas still agree in the end.
bool MergeRecord(ConflictPolicy policy, Object* into, Object from);

// Whether MergeRecord(policy, &object, other) would change nothing.
bool RecordIncludes(ConflictPolicy policy, const Object& object, const Object& other);

// Removes the siblings that the policy doesn't keep: none, or all but the greatest by (stamp, dot, payload). The
// version vector stays. Returns whether it removed any.
bool Resolve(ConflictPolicy policy, Object* object);

// Whether the two records carry one dot with different payloads. Under kSiblings the merge shows that
// (Object::HasDotCollision); under kLastWriterWins only this does.
bool DotsCollide(const Object& a, const Object& b);

}  // namespace henge
