// The part of a record that a round of reaping may take: all of it, or some entries of its version vector (P20, P24,
// P40).
//
// Pure. Owners with equal records come to equal results.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "core/base/ids.h"
#include "core/model/versions/object.h"

namespace henge {

// How long after its expiry an owner agrees to erase a value. No clock that works is further ahead.
inline constexpr int64_t kExpiryMarginMs = 60'000;

// Whether no client can read anything of the record any more: each sibling is a tombstone, or has expired.
bool IsReapable(const Object& object, int64_t now_ms);

// The number of entries of the vector whose actors have no sibling, and of retried writes that have none.
size_t FoldableEntries(const Object& object);
// Drops those entries. Only within a round of reaping: to older copies, the versions that the entries stood for would
// look new.
void Fold(Object* object);

// The part that counts of a copy to be discarded (P24): the siblings that `store` minted in `lifetimes`. The rest of
// the copy may have been erased meanwhile.
//
// If it holds no other siblings, these have replaced all that the vector covers, and it stays whole. A delete that was
// minted on a lost disk would else bring back what it deleted. If there are others, only the entries of its own
// siblings stay. One of the others may be lost everywhere, and must not take with it what it replaced.
Object OwnPart(const Object& object, StoreId store, std::span<const Lifetime> lifetimes);

}  // namespace henge
