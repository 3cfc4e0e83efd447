// The whole state of one key of a typed bucket, as a sequencer holds it: the key's main record (the head), and a
// Collection if the key has had members.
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

  // Returns the key's type, or kNone once the key has been marked as expired (Head::lapsed). It doesn't compare the
  // expiry with a clock.
  KeyType type() const { return head.lapsed ? KeyType::kNone : HeldType(); }
  // Returns the type of the stored contents. A key that is marked as expired keeps this type until its contents are
  // deleted.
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
  // Compacts a page by combining the increments of the writers from before `era`, like Head::Fold. Returns false and
  // does nothing if the page tracks few writers, or was already compacted up to `era`.
  bool Fold(PageNumber number, Era era);

  struct Absorbed {
    bool joined = false;  // True if several versions were merged, so that no stored record holds the result yet.
    bool type_conflict = false;
  };
  // What AbsorbHead does with the key's loaded pages. With kKeep they stay loaded, unless the merge brings a new delete
  // of the key or a new type. kKeep requires that the caller was notified of all writes to the pages (S25).
  enum class Pages : uint8_t { kReadAgain, kKeep };
  // Merges in the versions of `record`, the key's main record, that this object doesn't include yet.
  absl::StatusOr<Absorbed> AbsorbHead(const Object& record, int64_t now_ms, Pages pages = Pages::kReadAgain);
  // Returns the page's record, or null if it is not in memory.
  TypedRecord* FindRecord(PageNumber page) {
    if (page == 0) return this;
    return collection == nullptr ? nullptr : collection->FindPage(page);
  }
  // Passes the key's main record and each changed page to `take`. A page must always be replicated in one batch with
  // the main record (T16).
  void TakeChanges(Collection::Taker take) {
    collection == nullptr ? take(0, *this, {}) : collection->TakeChanges(take);
  }
};

}  // namespace henge
