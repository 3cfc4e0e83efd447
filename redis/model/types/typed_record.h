// Converts between a Head and the record that replicas store. Replicas know only the record, whose siblings are encoded
// heads.
//
// A pure value.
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
  // Summarizes the newest record in the sequencer's own replica. It is set only if every future mint includes that
  // record (P44).
  std::optional<RecordSummary> stored = {};
  int64_t fields_end_ms = 0;  // When the last field of a hash expires; 0 unless all its fields expire.
  bool unjoined = false;      // The stored record has or will get siblings, until the next mint (S26).
  // A join has cleared expired contents, or has dropped the expiry of a deleted key. The result depends on which
  // versions were joined, so it must be minted (T54).
  bool has_ended_life = false;

  // Joins those versions of `record` that `vv` doesn't cover. On an error it changes nothing.
  absl::Status Absorb(const Object& record, int64_t now_ms);
  // Returns whether Absorb would make a head that no stored record holds yet.
  bool Joins(const Object& record) const {
    return !vv.Covers(record.vv()) && (!vv.empty() || record.siblings().size() > 1);
  }
  // Returns a record whose only version is the head, with `elements` as further fields. The version is a tombstone if
  // the key is absent. Otherwise it expires with the key or with the key's last field.
  Object Mint(const Dot& dot, std::span<const Element::Ptr> elements = {});
};

// Returns whether some sibling is a head that counts pages, but says that they have no visible member. Reads only the
// first bytes of each sibling.
bool HoldsEmptyPages(const Object& head);

// Returns whether the record has at least one sibling, and all siblings decode as heads.
bool HasOnlyHeads(const Object& record);

}  // namespace henge
