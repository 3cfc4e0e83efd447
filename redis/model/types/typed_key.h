// The whole state of one key of a typed bucket, as a sequencer holds it: the head, and the members if it has had any.
//
// A pure value that stays in one place.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "redis/model/types/collection.h"

namespace henge {

struct TypedKey : TypedRecord {
  TypedKey() = default;
  TypedKey(const TypedKey&) = delete;
  TypedKey& operator=(const TypedKey&) = delete;

  std::unique_ptr<Collection> collection;

  // Ignores the expiry, until the key has lapsed.
  KeyType type() const { return head.lapsed ? KeyType::kNone : HeldType(); }
  // Also of a key that has lapsed, until a clear.
  KeyType HeldType() const;
  bool hides_fields() const { return collection != nullptr && collection->hidden() != nullptr; }
  bool hides_all_fields() const { return hides_fields() && collection->members().empty(); }
  bool complete() const { return collection == nullptr || collection->complete(); }
  // About the size of the head's record, and of all that TakeChanges would give if keys have `key_bytes`.
  size_t head_bytes() const { return head.string.bytes() + (collection == nullptr ? 0 : collection->head_bytes()); }
  size_t ChangedBytes(size_t key_bytes) const;
  // When its first field expires; 0 = never.
  int64_t FirstFieldExpiry() const;
  size_t member_bytes() const { return collection == nullptr ? 0 : collection->member_bytes(); }

  // As those of Head.
  void Create(const HeadWrite& write, KeyType new_type, int64_t expires_at);
  void Delete(const HeadWrite& write);
  void Expire(const HeadWrite& write);
  // Returns false if the page has few writers, or `era` is no progress.
  bool Fold(PageNumber number, Era era);

  struct Absorbed {
    bool joined = false;  // from several versions, so that the result is in no record yet
    bool type_conflict = false;
  };
  // kKeep: the caller has heard of all writes of the pages. They stay read, unless a clear or a type is new (S25).
  enum class Pages : uint8_t { kReadAgain, kKeep };
  // Joins the versions of the head's record that are new.
  absl::StatusOr<Absorbed> AbsorbHead(const Object& record, int64_t now_ms, Pages pages = Pages::kReadAgain);
  // Null if the page is not in memory.
  TypedRecord* FindRecord(PageNumber page) {
    if (page == 0) return this;
    return collection == nullptr ? nullptr : collection->FindPage(page);
  }
  // The head always goes with its pages (T16).
  void TakeChanges(Collection::Taker take) {
    collection == nullptr ? take(0, *this, {}) : collection->TakeChanges(take);
  }
};

}  // namespace henge
