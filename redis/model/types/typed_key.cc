#include "redis/model/types/typed_key.h"

#include "core/base/status_macros.h"

namespace henge {
namespace {

// The approximate size of a record without its key and its cells.
constexpr size_t kBareRecordBytes = 64;

}  // namespace

KeyType TypedKey::HeldType() const {
  if (!head.string.empty()) return KeyType::kString;
  if (collection == nullptr) return KeyType::kNone;
  if (!collection->members().empty() || hides_fields()) return collection->members().type();
  return complete() ? KeyType::kNone : head.PagedType();
}

int64_t TypedKey::FirstFieldExpiry() const {
  if (collection == nullptr || collection->members().expiring() == 0) return 0;
  return collection->members().ExpiringAt(0).expires_at_ms();
}

size_t TypedKey::ChangedBytes(size_t key_bytes) const {
  const size_t bare = kBareRecordBytes + key_bytes;
  return bare + head_bytes() +
         (collection == nullptr ? 0 : collection->changed_pages() * bare + collection->changed_page_bytes());
}

void TypedKey::Create(const HeadWrite& write, KeyType new_type, int64_t expires_at) {
  head.Create(write, new_type, expires_at);
  if (collection == nullptr && IsCollection(new_type)) collection = std::make_unique<Collection>(this);
  if (collection != nullptr) collection->SetType(new_type);
}

void TypedKey::Delete(const HeadWrite& write) {
  head.Delete(write);
  if (collection != nullptr) collection->Clear(write);
}

void TypedKey::Expire(const HeadWrite& write) {
  head.Expire(write);
  if (collection != nullptr) collection->Clear(write);
}

bool TypedKey::Fold(PageNumber number, Era era) {
  const Head& page = collection == nullptr ? head : collection->HeadOf(number);
  if (!page.IsCrowded() || era <= page.settled.first) return false;
  collection == nullptr ? head.Fold(era) : collection->Fold(number, era);
  return true;
}

absl::StatusOr<TypedKey::Absorbed> TypedKey::AbsorbHead(const Object& record, int64_t now_ms, Pages pages) {
  Absorbed absorbed{.joined = Joins(record)};
  if (vv.Covers(record.vv())) return absorbed;
  const uint64_t cleared = head.cleared;
  if (collection != nullptr) collection->LendFields();
  const absl::Status status = Absorb(record, now_ms);
  absorbed.type_conflict = head.DropHiddenType();
  const bool in_place = pages == Pages::kKeep && collection != nullptr && head.cleared == cleared &&
                        !absorbed.type_conflict && IndexTypeOf(head) == collection->members().type();
  if (collection == nullptr && (!head.fields.empty() || head.pages > 0))
    collection = std::make_unique<Collection>(this);
  if (collection != nullptr) in_place ? collection->TakeFieldsInPlace() : collection->TakeFields();
  HENGE_RETURN_IF_ERROR(status);
  return absorbed;
}

}  // namespace henge
