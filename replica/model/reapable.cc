#include "replica/model/reapable.h"

#include <algorithm>
#include <vector>

#include "core/model/versions/object_builder.h"

namespace henge {
namespace {

// Both lists ascend by actor.
template <class Keep>
VersionVector EntriesWithSibling(const Object& object, Keep keep) {
  VersionVector kept;
  auto sibling = object.siblings().begin();
  for (const VersionVector::Entry& entry : object.vv().entries()) {
    while (sibling != object.siblings().end() && sibling->dot.actor < entry.actor) ++sibling;
    if (sibling == object.siblings().end()) break;
    if (sibling->dot.actor == entry.actor && keep(entry.actor)) kept.Raise(entry.actor, entry.counter);
  }
  return kept;
}

// A version must keep its entry, which tells the attempt that made it (P62).
RetriedWrites RetriedWithSibling(RetriedWrites retried, const Object& object) {
  retried.KeepOnly([&object](const OpId& op_id) { return object.FindOp(op_id) != nullptr; });
  return retried;
}

}  // namespace

bool IsReapable(const Object& object, int64_t now_ms) {
  return !object.siblings().empty() &&
         std::all_of(object.siblings().begin(), object.siblings().end(), [now_ms](const Sibling& s) {
           return s.tombstone || (s.expires_at_ms != 0 && s.expires_at_ms <= now_ms - kExpiryMarginMs);
         });
}

size_t FoldableEntries(const Object& object) {
  const size_t actors = object.vv().size() - EntriesWithSibling(object, [](const Actor&) { return true; }).size();
  return actors + object.retried().size() - RetriedWithSibling(object.retried(), object).size();
}

void Fold(Object* object) {
  ObjectBuilder::Vv(*object) = EntriesWithSibling(*object, [](const Actor&) { return true; });
  ObjectBuilder::Retried(*object) = RetriedWithSibling(object->retried(), *object);
}

Object OwnPart(const Object& object, StoreId store, std::span<const Lifetime> lifetimes) {
  const auto own = [&](const Actor& actor) {
    return actor.store == store && std::find(lifetimes.begin(), lifetimes.end(), actor.lifetime) != lifetimes.end();
  };
  const std::vector<Sibling>& siblings = object.siblings();
  const bool all_own =
      std::all_of(siblings.begin(), siblings.end(), [&](const Sibling& s) { return own(s.dot.actor); });
  if (all_own) return siblings.empty() ? Object() : object;
  Object part;
  for (const Sibling& sibling : siblings) {
    if (own(sibling.dot.actor)) ObjectBuilder::Add(part, sibling);
  }
  ObjectBuilder::Vv(part) = EntriesWithSibling(object, own);
  ObjectBuilder::Retried(part) = RetriedWithSibling(object.retried(), part);
  return part;
}

}  // namespace henge
