// A key of a typed bucket between its head and its record. Replicas know only the record, whose siblings are heads.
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
  VersionVector vv;  // the head includes all versions that this covers
  // Of the newest record in the sequencer's own replica, if each record that is minted from now on includes it (P44).
  std::optional<RecordSummary> stored = {};
  int64_t fields_end_ms = 0;  // when the last field of a hash expires, if all of them do
  bool unjoined = false;      // the stored record has siblings, or will have, until the next mint (S26)
  // A join has cleared expired contents, or has dropped the expiry of a deleted key. Its result depends on the joined
  // versions, so the result has to be minted (T54).
  bool has_ended_life = false;

  // Joins the versions of `record` that are new. After an error nothing has changed.
  absl::Status Absorb(const Object& record, int64_t now_ms);
  // Whether Absorb would make a head that is in no record yet.
  bool Joins(const Object& record) const {
    return !vv.Covers(record.vv()) && (!vv.empty() || record.siblings().size() > 1);
  }
  // The record whose only version is the head, with `elements` as further fields. It is a tombstone if the key is
  // absent, and expires with the key or its last field.
  Object Mint(const Dot& dot, std::span<const Element::Ptr> elements = {});
};

// Whether a sibling is a head that counts pages, and says that they show no member. Reads only its first bytes.
bool HoldsEmptyPages(const Object& head);

// Whether it has siblings, and each of them is a head.
bool HasOnlyHeads(const Object& record);

}  // namespace henge
