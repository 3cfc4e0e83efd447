// The whole state of one key of a typed bucket, as a sequencer holds it: the head, and a Collection if the key has had
// members.
//
// A pure value. It can't be copied or moved, because the collection points to it.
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

  // Returns the key's type, or kNone once the key has lapsed. It doesn't compare the expiry with a clock.
  KeyType type() const { return head.lapsed ? KeyType::kNone : HeldType(); }
  // Returns the type of the stored contents. A lapsed key keeps this type until it is cleared.
  KeyType HeldType() const;
  bool hides_fields() const { return collection != nullptr && collection->hidden() != nullptr; }
  bool hides_all_fields() const { return hides_fields() && collection->members().empty(); }
  bool complete() const { return collection == nullptr || collection->complete(); }
  // Estimate the size of the head's record, and of all records that TakeChanges would pass on. `key_bytes` is the size
  // of one record's key.
  size_t head_bytes() const { return head.string.bytes() + (collection == nullptr ? 0 : collection->head_bytes()); }
  size_t ChangedBytes(size_t key_bytes) const;
  // Returns when the key's first field expires; 0 = never.
  int64_t FirstFieldExpiry() const;
  size_t member_bytes() const { return collection == nullptr ? 0 : collection->member_bytes(); }

  // These three call the same method of Head, and update the collection.
  void Create(const HeadWrite& write, KeyType new_type, int64_t expires_at);
  void Delete(const HeadWrite& write);
  void Expire(const HeadWrite& write);
  // Folds a page, like Head::Fold. Returns false and does nothing if the page is not crowded or `era` is already
  // settled.
  bool Fold(PageNumber number, Era era);

  struct Absorbed {
    bool joined = false;  // Several versions were joined, so no stored record holds the result yet.
    bool type_conflict = false;
  };
  // With kKeep, loaded pages stay loaded unless the head brings a new clear or type. The caller must then have heard of
  // all writes to the pages (S25).
  enum class Pages : uint8_t { kReadAgain, kKeep };
  // Joins those versions of the head's record that the key doesn't include yet.
  absl::StatusOr<Absorbed> AbsorbHead(const Object& record, int64_t now_ms, Pages pages = Pages::kReadAgain);
  // Returns the page's record, or null if it is not in memory.
  TypedRecord* FindRecord(PageNumber page) {
    if (page == 0) return this;
    return collection == nullptr ? nullptr : collection->FindPage(page);
  }
  // Passes the head and each changed page to `take`. Every batch with a page must include its head (T16).
  void TakeChanges(Collection::Taker take) {
    collection == nullptr ? take(0, *this, {}) : collection->TakeChanges(take);
  }
};

}  // namespace henge
