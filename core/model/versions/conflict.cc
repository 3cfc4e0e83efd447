#include "core/model/versions/conflict.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "core/model/versions/object_builder.h"

namespace henge {
namespace {

// (stamp, actor, counter) as P9 says; the payload only decides after a dot collision, so that the order stays total. Of
// two copies of one version, the one with the later expiry counts (P41).
bool WrittenBefore(const Sibling& a, const Sibling& b) {
  const auto order = [](const Sibling& s) {
    return std::tie(s.hlc, s.dot, s.tombstone, s.value, s.op_id, s.request_hash);
  };
  if (IsSameVersion(a, b)) return HasOlderExpiry(a, b);
  return order(a) < order(b);
}

// P62: whether the version of `loser` gives way whatever its stamp is, because `winner` knows a later attempt of its
// write. It doesn't give way to a version that it has beaten before, which a write in between may have replaced.
bool Overrules(const Object& winner, const Object& loser) {
  if (winner.siblings().size() != 1 || loser.siblings().size() != 1) return false;
  return loser.IsOverruled(loser.siblings()[0], winner.retried()) && !loser.vv().Covers(winner.siblings()[0].dot);
}

// The version vector discards nothing here: it may cover the very version that must win.
bool MergeLastWriter(Object* into, Object from) {
  if (RecordIncludes(ConflictPolicy::kLastWriterWins, *into, from)) return false;
  const bool into_wins = Overrules(*into, from);
  const bool from_wins = Overrules(from, *into);
  // If each overrules the other, the stamps decide, so that a version is left.
  if (into_wins != from_wins) ObjectBuilder::Siblings(into_wins ? from : *into).clear();
  std::vector<Sibling>& siblings = ObjectBuilder::Siblings(*into);
  for (Sibling& sibling : ObjectBuilder::Siblings(from)) siblings.push_back(std::move(sibling));
  ObjectBuilder::Retried(*into).Join(from.retried());
  ObjectBuilder::Vv(*into).Join(from.vv());
  Resolve(ConflictPolicy::kLastWriterWins, into);
  return true;
}

}  // namespace

bool Resolve(ConflictPolicy policy, Object* object) {
  if (policy == ConflictPolicy::kSiblings) return false;
  std::vector<Sibling>& siblings = ObjectBuilder::Siblings(*object);
  if (siblings.size() <= 1) return false;
  auto last = std::max_element(siblings.begin(), siblings.end(), WrittenBefore);
  std::iter_swap(siblings.begin(), last);
  siblings.resize(1);
  return true;
}

bool RecordIncludes(ConflictPolicy policy, const Object& object, const Object& other) {
  if (policy == ConflictPolicy::kSiblings) return object.Includes(other);
  if (object.siblings().size() > 1 || !object.vv().Covers(other.vv())) return false;
  if (!object.retried().Covers(other.retried())) return false;
  if (object.siblings().empty()) return other.siblings().empty();
  if (Overrules(object, other)) return true;
  const Sibling& kept = object.siblings()[0];
  return std::none_of(other.siblings().begin(), other.siblings().end(),
                      [&kept](const Sibling& sibling) { return WrittenBefore(kept, sibling); });
}

bool MergeRecord(ConflictPolicy policy, Object* into, Object from) {
  if (policy == ConflictPolicy::kSiblings) return into->Merge(std::move(from));
  return MergeLastWriter(into, std::move(from));
}

bool DotsCollide(const Object& a, const Object& b) {
  for (const Sibling& mine : a.siblings()) {
    for (const Sibling& theirs : b.siblings()) {
      if (mine.dot == theirs.dot && !IsSameVersion(mine, theirs)) return true;
    }
  }
  return false;
}

}  // namespace henge
