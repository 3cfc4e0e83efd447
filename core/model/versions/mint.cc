#include "core/model/versions/mint.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/check.h"
#include "core/model/versions/object_builder.h"

namespace henge {
namespace {

// No process counts from 1 to epochs above this: they come from a forged or broken context. A new epoch steps over such
// a number, but doesn't go on from it, which would use up the numbers that are left.
constexpr uint64_t kCountedEpochMax = uint64_t{1} << 62;

// The lowest epoch that is above all that this minter opened and all that `vv` shows of its lifetime.
uint64_t NewEpoch(const VersionVector& vv, const Minter& minter) {
  uint64_t epoch = minter.last_epoch + 1;
  const std::span<const VersionVector::Entry> entries = vv.entries();
  auto it = std::lower_bound(entries.begin(), entries.end(), Actor{minter.store, minter.lifetime, 0},
                             [](const VersionVector::Entry& e, const Actor& a) { return e.actor < a; });
  for (; it != entries.end() && it->actor.store == minter.store && it->actor.lifetime == minter.lifetime; ++it) {
    const uint64_t seen = it->actor.epoch;
    if (seen == epoch || (seen > epoch && seen <= kCountedEpochMax)) epoch = seen + 1;
  }
  return epoch;
}

// The next dot for a record with `vv`, which holds the client's context already. If the context knows more of this
// actor than the mark, this replica has lost history (P4).
Dot NextDot(const VersionVector& vv, const std::optional<Mark>& mark, Minter* minter) {
  if (mark.has_value() && mark->lifetime == minter->lifetime && mark->counter > 0) {
    const Actor actor{minter->store, minter->lifetime, mark->epoch};
    if (vv.Get(actor) == mark->counter) return {actor, mark->counter + 1};
  }
  minter->last_epoch = NewEpoch(vv, *minter);
  return {{minter->store, minter->lifetime, minter->last_epoch}, 1};
}

void Write(NewValue value, Sibling* sibling) {
  sibling->value = std::move(value.value);
  sibling->expires_at_ms = value.expires_at_ms;
}

void Write(Deletion, Sibling* sibling) { sibling->tombstone = true; }

}  // namespace

Mutation MutationOf(const Sibling& sibling) {
  Mutation mutation{.op_id = sibling.op_id, .request_hash = sibling.request_hash};
  if (sibling.tombstone) {
    mutation.version = Deletion{};
  } else {
    mutation.version = NewValue{sibling.value, sibling.expires_at_ms};
  }
  return mutation;
}

Minted MintVersion(Object base, const std::optional<Mark>& mark, const VersionVector& context, Mutation mutation,
                   uint64_t hlc, Minter* minter, ConflictPolicy conflict) {
  Minted minted{.object = std::move(base)};
  ObjectBuilder::Supersede(minted.object, context);
  minted.dot = NextDot(minted.object.vv(), mark, minter);
  minted.mark = {minted.dot.actor.lifetime, minted.dot.actor.epoch, minted.dot.counter};
  Sibling sibling{.dot = minted.dot, .hlc = hlc, .op_id = mutation.op_id, .request_hash = mutation.request_hash};
  std::visit([&sibling](auto& version) { Write(std::move(version), &sibling); }, mutation.version);
  ObjectBuilder::Add(minted.object, std::move(sibling));
  // P3: a shard mints only under its own present actor.
  HENGE_CHECK(minted.dot.actor.store == minter->store && minted.dot.actor.lifetime == minter->lifetime);
  Resolve(conflict, &minted.object);
  return minted;
}

}  // namespace henge
