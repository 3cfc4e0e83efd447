// Converts between a Head and the record that replicas store. Replicas know only the record, whose siblings are encoded
// heads.
//
// A value type that does no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "absl/status/status.h"
#include "core/model/versions/object.h"
#include "core/model/versions/record_summary.h"
#include "redis/model/types/head.h"

namespace henge {

struct TypedRecord {
  Head head;
  VersionVector vv;  // `head` includes all versions that this vector covers.
  // A summary of the newest record in the sequencer's own replica, with which replicas can store the next version
  // without a read. Set only if every version made from now on includes that record (P44).
  std::optional<RecordSummary> stored = {};
  int64_t fields_end_ms = 0;  // When the last field of a hash expires; 0 unless all its fields expire.
  // True if the stored record has or will get siblings. The next Mint() replaces them by one version (S26).
  bool unjoined = false;
  // True if a merge has removed expired contents, or has dropped the expiry of a deleted key. Another merge order could
  // give another result, so this result must be stored as a new version (T54).
  bool has_ended_life = false;

  // Joins those versions of `record` that `vv` doesn't cover. On an error it changes nothing.
  absl::Status Absorb(const Object& record, int64_t now_ms);
  // Returns whether Absorb would merge concurrent versions, and so give a result that no stored record holds yet.
  bool Joins(const Object& record) const {
    return !vv.Covers(record.vv()) && (!vv.empty() || record.siblings().size() > 1);
  }
  // Makes a new version with the given dot, and returns a record that holds only this version: `head`, with `elements`
  // as further fields. The version is a tombstone if the key is absent. Otherwise it expires with the key or with the
  // key's last field.
  Object Mint(const Dot& dot, std::span<const Element::Ptr> elements = {});
};

// Returns whether some sibling of `head`, a key's main record, has a page count above 0 although none of those pages
// has a visible member. Reads only the first bytes of each sibling.
bool HoldsEmptyPages(const Object& head);

// Returns whether the record has at least one sibling, and each sibling is a valid encoding of a Head.
bool HasOnlyHeads(const Object& record);

// Returns the version of a present key, as WATCH reports it: an odd number that changes with each write. `members`
// counts those of a collection, and `exchange` is Bucket::exchange.
int64_t VersionOfPresentKey(const Head& head, size_t members, uint64_t exchange);
// Returns the number that makes the versions in a bucket differ from those before a SWAPDB, even if the keys of both
// databases have equal timestamps (T63).
uint64_t SaltOfExchange(uint64_t exchange);

struct VersionedValue {
  TypedValue value;
  int64_t version = 0;  // As VersionOfPresentKey(). It differs from the sequencer's if members lie in further pages.
};
// As ReadTypedValue().
absl::StatusOr<VersionedValue> ReadVersionedValue(const Object& record, int64_t now_ms, uint64_t exchange);

}  // namespace henge
