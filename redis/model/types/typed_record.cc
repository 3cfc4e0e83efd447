#include "redis/model/types/typed_record.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "core/model/versions/object_builder.h"

namespace henge {
namespace {

// Returns the expiry time of `head` as a stamp, if `other` created the key after that time. Otherwise returns 0.
uint64_t EndOfLifeBefore(const Head& head, const Head& other) {
  const uint64_t end = StampAt(head.expires_at_ms());
  return other.created.first >= end && other.created.first > head.expiry.first ? end : 0;
}

// Returns whether a merge must keep the expiry of `other`, a version of the key that was written after the delete in
// `deleted`. The writer of `other` never saw the expiry in `deleted`, so that expiry must not apply to its writes.
bool OutlivesExpiry(const Head& deleted, const Head& other) {
  const bool is_unseen = deleted.expiry.first > other.expiry.first && deleted.expires_at_ms() != other.expires_at_ms();
  return is_unseen && deleted.cleared > deleted.expiry.first && other.newest > deleted.cleared &&
         deleted.type() == KeyType::kNone;
}

// Merges `theirs` into `head`, and applies the rules for keys that had expired or were deleted. Returns whether one of
// those rules changed the result. Another merge order could then give another result, so this result must be stored as
// a new version.
bool JoinLives(const Head& theirs, Head* head) {
  const uint64_t end = std::max(EndOfLifeBefore(*head, theirs), EndOfLifeBefore(theirs, *head));
  std::optional<int64_t> kept_expiry;
  if (OutlivesExpiry(*head, theirs)) kept_expiry = theirs.expires_at_ms();
  if (OutlivesExpiry(theirs, *head)) kept_expiry = head->expires_at_ms();
  head->Join(theirs);
  if (kept_expiry.has_value()) {
    head->expiry = {head->expiry.first + 1, *kept_expiry};
    head->lapsed = false;
  }
  return head->ClearUpTo(end) || kept_expiry.has_value();
}

// Returns whether `head` is a deleted or expired version from before `other` created the key again. Owners erase such
// versions at different times, so the two can meet as siblings. `head` is then the older version, even if a fast clock
// gave it a later timestamp. A version that still has pages is never erased, and so never qualifies.
bool IsOfFormerLife(const Head& head, const Head& other, int64_t now_ms) {
  return head.written < other.born && head.pages == 0 && (head.type() == KeyType::kNone || head.HasExpired(now_ms));
}

// `head` is the merge of the siblings of `record`. It loses the parts that no client sees.
TypedValue ValueOfHead(Head& head, const Object& record, int64_t now_ms) {
  if (head.lapsed || head.type() == KeyType::kNone) return TypedValue{.pages = head.pages};
  head.DropHiddenType();
  TypedValue value{.type = head.type(), .text = std::string(head.string.text()), .expires_at_ms = head.expires_at_ms()};
  value.pages = head.pages;
  if (value.type == KeyType::kString) {
    value.in_pieces = head.PagedType() == KeyType::kString;
    return value;
  }
  if (value.type == KeyType::kHash && !head.HasExpired(now_ms) && !record.HasLiveValue(now_ms)) {
    return TypedValue{.pages = head.pages};  // The hash's last field has expired.
  }
  std::erase_if(head.fields, [&](const Head::Fields::value_type& field) {
    const int64_t at_ms = field.second.Expiry().at_ms;
    value.fields_expire = value.fields_expire || at_ms > now_ms;
    return at_ms != 0 && at_ms <= now_ms;
  });
  for (const auto& [name, text] : head.FieldsInOrder()) value.fields.emplace_back(name, text);
  return value;
}

}  // namespace

absl::Status TypedRecord::Absorb(const Object& record, int64_t now_ms) {
  absl::InlinedVector<Head, 1> heads;
  for (const Sibling& sibling : record.siblings()) {
    if (vv.Covers(sibling.dot)) continue;
    HENGE_ASSIGN_OR_RETURN(heads.emplace_back(), Head::Decode(sibling.value));
  }
  for (Head& theirs : heads) {
    if (head.newest == 0 || IsOfFormerLife(head, theirs, now_ms)) {
      head = std::move(theirs);
    } else if (!IsOfFormerLife(theirs, head, now_ms)) {
      if (JoinLives(theirs, &head)) has_ended_life = true;
    }
  }
  if (!heads.empty() && (record.siblings().size() > 1 || !record.vv().Covers(vv))) unjoined = true;
  vv.Join(record.vv());
  return absl::OkStatus();
}

Object TypedRecord::Mint(const Dot& dot, std::span<const Element::Ptr> elements) {
  const bool absent = head.lapsed || (elements.empty() && head.type() == KeyType::kNone);
  int64_t ends_at_ms = head.expires_at_ms();
  if (fields_end_ms != 0 && (ends_at_ms == 0 || fields_end_ms < ends_at_ms)) ends_at_ms = fields_end_ms;
  const bool expires = !absent && ends_at_ms <= kExpiresAtMsMax;
  vv.Raise(dot.actor, dot.counter);
  unjoined = false;
  has_ended_life = false;
  Object record;
  ObjectBuilder::Vv(record) = vv;
  ObjectBuilder::Siblings(record).push_back({.dot = dot,
                                             .tombstone = absent,
                                             .value = head.Encode(elements),
                                             .expires_at_ms = expires ? ends_at_ms : 0,
                                             .hlc = head.newest});
  return record;
}

absl::StatusOr<TypedValue> ReadTypedValue(const Object& record, int64_t now_ms) {
  TypedRecord joined;
  HENGE_RETURN_IF_ERROR(joined.Absorb(record, now_ms));
  return ValueOfHead(joined.head, record, now_ms);
}

absl::StatusOr<VersionedValue> ReadVersionedValue(const Object& record, int64_t now_ms, uint64_t exchange) {
  TypedRecord joined;
  HENGE_RETURN_IF_ERROR(joined.Absorb(record, now_ms));
  VersionedValue read{.value = ValueOfHead(joined.head, record, now_ms)};
  read.version = VersionOfPresentKey(joined.head, read.value.fields.size(), exchange);
  return read;
}

uint64_t SaltOfExchange(uint64_t exchange) { return exchange == 0 ? 0 : Hash64("exchange", exchange); }

// The version depends on the timestamps of all writers, not only on the newest timestamp, because a merge may bring a
// write with an older one.
int64_t VersionOfPresentKey(const Head& head, size_t members, uint64_t exchange) {
  uint64_t sum = head.newest + head.expiry.first + members;
  for (const auto& [writer, stamp] : head.seen) sum = Hash64("writer", sum) + stamp;
  return static_cast<int64_t>(Hash64("version", sum ^ SaltOfExchange(exchange)) >> 1 | 1);
}

bool HasOnlyHeads(const Object& record) {
  const auto is_head = [](const Sibling& sibling) { return Head::Decode(sibling.value).ok(); };
  return !record.siblings().empty() && std::ranges::all_of(record.siblings(), is_head);
}

}  // namespace henge
