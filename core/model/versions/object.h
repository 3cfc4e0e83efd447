// An object: every version of one key that is not superseded, with the causal past of all of them.
//
// A value type with one canonical encoding: equal objects have equal bytes, on every machine. A replica takes in the
// objects of other nodes only by Merge, which is commutative, associative and idempotent (P1).
//
// Invariants of every Object that left Decode, Merge or MintVersion:
//   1. the context (version vector) covers every sibling's dot;
//   2. siblings are sorted by (dot, payload); no two are the same version;
//   3. two siblings under one dot exist only after a dot collision, which is counted and alarmed, never resolved;
//   4. no sibling belongs to an earlier attempt of its write than the one that `retried` lists (P62).
//
// The expiry of a version is a last-writer register inside it: Merge keeps the one that was set last (P41).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/model/versions/dot.h"
#include "core/model/versions/retried_writes.h"
#include "core/model/versions/version_vector.h"

namespace henge {

// One version. A tombstone is a version whose value is "deleted"; its `value` is empty, except in a
// linearizable bucket (core/model/messages/key_state.h).
struct Sibling {
  Dot dot;
  bool tombstone = false;
  std::string value;
  int64_t expires_at_ms = 0;  // absolute wall time, milliseconds since the Unix epoch; 0 = never; a touch changes it
  uint64_t hlc = 0;           // hybrid logical clock stamp of the mint: (wall milliseconds << 16) | logical
  OpId op_id;                 // the client's identity of the mutation; none for internal ones
  uint64_t request_hash = 0;  // tells a retry of the mutation from a reuse of its op_id for another one
  uint64_t touched = 0;       // stamp of the touch that set `expires_at_ms`; 0 = the mint set it

  auto operator<=>(const Sibling&) const = default;

  bool IsLiveAt(int64_t now_ms) const { return !tombstone && (expires_at_ms == 0 || expires_at_ms > now_ms); }
};

// Whether both are copies of one version. They may differ in their expiry, which touches change (P41).
bool IsSameVersion(const Sibling& a, const Sibling& b);
// Whether the expiry of `a` was set before that of `b`, a copy of the same version. Of two touches with one stamp, the
// one that keeps the value longer counts as the later one.
bool HasOlderExpiry(const Sibling& a, const Sibling& b);

class Object {
 public:
  Object() = default;

  // Parses a canonical encoding. DATA_LOSS if the bytes are not one (truncated, unordered, not canonical, uncovered
  // dot).
  static absl::StatusOr<Object> Decode(std::string_view bytes);
  // The canonical encoding (docs/internals/FORMAT.md, "Object").
  std::string Encode() const;
  void EncodeTo(std::string* out) const;
  // The length of Encode(), without making it.
  size_t EncodedSize() const;

  // Joins `other` into this (P1). Returns whether this changed. Merge the records of a key by MergeRecord (conflict.h):
  // it follows the policy of the bucket, and calls this where siblings are kept.
  bool Merge(Object other);

  // Whether merging `other` would change nothing.
  bool Includes(const Object& other) const;

  const VersionVector& vv() const { return vv_; }
  const RetriedWrites& retried() const { return retried_; }
  const std::vector<Sibling>& siblings() const { return siblings_; }
  bool empty() const { return vv_.empty(); }

  // Whether a dot carries more than one payload. The dot was then reused, which raises an alarm.
  bool HasDotCollision() const;
  // Whether any sibling is a value that has not expired at `now_ms`.
  bool HasLiveValue(int64_t now_ms) const;
  // The sibling that mutation `op_id` made, or null.
  const Sibling* FindOp(const OpId& op_id) const;
  // Whether `known` lists a later attempt of the write that made `sibling`, a version of this object (P62).
  bool IsOverruled(const Sibling& sibling, const RetriedWrites& known) const {
    return !known.empty() && known.AttemptOf(sibling.op_id) > retried_.AttemptOf(sibling.op_id);
  }
  // The greatest hybrid clock stamp among the siblings; 0 if none.
  uint64_t MaxHlc() const;

  bool operator==(const Object&) const = default;

 private:
  friend struct ObjectBuilder;  // object_builder.h: mint.cc and tests build objects field by field

  void MergeSiblings(Object& other);  // moves them out of `other`

  VersionVector vv_;
  RetriedWrites retried_;
  std::vector<Sibling> siblings_;
};

}  // namespace henge
