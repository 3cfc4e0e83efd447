#include "core/model/versions/object.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/model/versions/object_builder.h"

namespace henge {
namespace {

// Answers Covers() for dots asked in ascending order in one pass over the vector.
class CoverCursor {
 public:
  explicit CoverCursor(const VersionVector& vv) : at_(vv.entries().begin()), end_(vv.entries().end()) {}

  bool Covers(const Dot& dot) {
    while (at_ != end_ && at_->actor < dot.actor) ++at_;
    return at_ != end_ && at_->actor == dot.actor && at_->counter >= dot.counter;
  }

 private:
  std::span<const VersionVector::Entry>::iterator at_;
  std::span<const VersionVector::Entry>::iterator end_;
};

using Siblings = std::vector<Sibling>;

// A value that lasts forever outlasts all others.
uint64_t Lasting(const Sibling& sibling) { return static_cast<uint64_t>(sibling.expires_at_ms) - 1; }

}  // namespace

bool IsSameVersion(const Sibling& a, const Sibling& b) {
  return a.dot == b.dot && a.tombstone == b.tombstone && a.hlc == b.hlc && a.op_id == b.op_id &&
         a.request_hash == b.request_hash && a.value == b.value;
}

bool HasOlderExpiry(const Sibling& a, const Sibling& b) {
  return a.touched != b.touched ? a.touched < b.touched : Lasting(a) < Lasting(b);
}

bool Object::Includes(const Object& other) const {
  if (!vv_.Covers(other.vv_) || !retried_.Covers(other.retried_)) return false;
  // Every sibling of `other` must be here, or be superseded by what this knows.
  auto mine = siblings_.begin();
  for (const Sibling& sibling : other.siblings_) {
    while (mine != siblings_.end() && mine->dot < sibling.dot) ++mine;
    const bool has_dot = mine != siblings_.end() && mine->dot == sibling.dot;
    bool has_version = false;
    for (auto at = mine; at != siblings_.end() && at->dot == sibling.dot; ++at) {
      has_version = has_version || (IsSameVersion(*at, sibling) && !HasOlderExpiry(*at, sibling));
    }
    if (has_dot && !has_version) return false;
  }
  // And no sibling of this may be superseded by what `other` knows.
  CoverCursor covered(other.vv_);
  auto theirs = other.siblings_.begin();
  for (const Sibling& sibling : siblings_) {
    while (theirs != other.siblings_.end() && theirs->dot < sibling.dot) ++theirs;
    const bool theirs_too = theirs != other.siblings_.end() && theirs->dot == sibling.dot;
    if (!theirs_too && covered.Covers(sibling.dot)) return false;
  }
  return true;
}

// One pass over both sorted lists. Whether a dot is present is decided by the dot alone. Under a dot that both have,
// the payloads are united (P1), and each version gets its latest expiry (P41).
void Object::MergeSiblings(Object& other) {
  Siblings merged;
  merged.reserve(siblings_.size() + other.siblings_.size());
  CoverCursor covered_by_this(vv_);
  CoverCursor covered_by_other(other.vv_);
  auto mine = siblings_.begin();
  auto theirs = other.siblings_.begin();
  const auto mine_end = siblings_.end();
  const auto theirs_end = other.siblings_.end();
  while (mine != mine_end || theirs != theirs_end) {
    if (theirs == theirs_end || (mine != mine_end && mine->dot < theirs->dot)) {
      if (!covered_by_other.Covers(mine->dot) && !IsOverruled(*mine, other.retried_)) {
        merged.push_back(std::move(*mine));
      }
      ++mine;
    } else if (mine == mine_end || theirs->dot < mine->dot) {
      if (!covered_by_this.Covers(theirs->dot) && !other.IsOverruled(*theirs, retried_)) {
        merged.push_back(std::move(*theirs));
      }
      ++theirs;
    } else {
      const Dot dot = mine->dot;
      const auto first = static_cast<std::ptrdiff_t>(merged.size());
      for (; mine != mine_end && mine->dot == dot; ++mine) merged.push_back(std::move(*mine));
      for (; theirs != theirs_end && theirs->dot == dot; ++theirs) {
        const auto same = std::find_if(merged.begin() + first, merged.end(),
                                       [&](const Sibling& sibling) { return IsSameVersion(sibling, *theirs); });
        if (same == merged.end()) {
          merged.push_back(std::move(*theirs));
        } else if (HasOlderExpiry(*same, *theirs)) {
          same->expires_at_ms = theirs->expires_at_ms;
          same->touched = theirs->touched;
        }
      }
      std::sort(merged.begin() + first, merged.end());
    }
  }
  siblings_ = std::move(merged);
}

bool Object::Merge(Object other) {
  if (Includes(other)) return false;
  if (vv_.empty() && retried_.empty()) {
    *this = std::move(other);
    return true;
  }
  MergeSiblings(other);
  vv_.Join(other.vv_);
  retried_.Join(other.retried_);
  return true;
}

bool Object::HasDotCollision() const {
  return std::adjacent_find(siblings_.begin(), siblings_.end(),
                            [](const Sibling& a, const Sibling& b) { return a.dot == b.dot; }) != siblings_.end();
}

bool Object::HasLiveValue(int64_t now_ms) const {
  return std::any_of(siblings_.begin(), siblings_.end(), [now_ms](const Sibling& s) { return s.IsLiveAt(now_ms); });
}

const Sibling* Object::FindOp(const OpId& op_id) const {
  if (op_id.IsNone()) return nullptr;
  auto it = std::find_if(siblings_.begin(), siblings_.end(), [&](const Sibling& s) { return s.op_id == op_id; });
  return it == siblings_.end() ? nullptr : &*it;
}

uint64_t Object::MaxHlc() const {
  uint64_t max = 0;
  for (const Sibling& sibling : siblings_) max = std::max(max, sibling.hlc);
  return max;
}

void ObjectBuilder::Add(Object& object, Sibling sibling) {
  object.vv_.Raise(sibling.dot.actor, sibling.dot.counter);
  auto it = std::lower_bound(object.siblings_.begin(), object.siblings_.end(), sibling);
  if (it != object.siblings_.end() && *it == sibling) return;
  object.siblings_.insert(it, std::move(sibling));
}

void ObjectBuilder::Supersede(Object& object, const VersionVector& vv) {
  if (vv.empty()) return;
  CoverCursor covered(vv);
  std::erase_if(object.siblings_, [&covered](const Sibling& sibling) { return covered.Covers(sibling.dot); });
  object.vv_.Join(vv);
}

void ObjectBuilder::Overrule(Object& object, const RetriedWrites& known) {
  if (known.empty()) return;
  std::erase_if(object.siblings_, [&](const Sibling& sibling) { return object.IsOverruled(sibling, known); });
  object.retried_.Join(known);
}

void ObjectBuilder::Overrule(Object& object, const OpId& op_id, AttemptNumber attempt) {
  if (op_id.IsNone() || attempt <= object.retried_.AttemptOf(op_id)) return;
  std::erase_if(object.siblings_, [&op_id](const Sibling& sibling) { return sibling.op_id == op_id; });
  object.retried_.Raise(op_id, attempt);
}

}  // namespace henge
