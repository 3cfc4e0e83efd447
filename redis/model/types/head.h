// A head is the value of a key's main record in a typed bucket (docs/internals/design/0070-typed-buckets.md). It holds
// the whole key, unless the key is a collection that continues in further records, called pages.
//
// A value type that does no I/O. Join, the merge of two heads, is commutative, associative and idempotent, and each
// write makes a head that includes the previous head. A write's stamp is its Unix time as a hybrid clock timestamp,
// raised above all earlier stamps of the key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"
#include "redis/model/types/cell.h"
#include "redis/model/types/element.h"
#include "redis/model/types/typed_value.h"

namespace henge {

// The author and the time of a write.
struct HeadWrite {
  CellWriter writer;
  int64_t now_ms = 0;
  // True if the write may store creation times (CellPart::life), because every node that reads the record has release
  // level kLevelOfLives.
  bool records_lives = true;
};

// Everything in a key's main record (a Head) except its fields. This is small, so it is cheap to save a copy for
// undoing a write.
struct HeadCore {
  uint64_t newest = 0;   // The greatest stamp of any write.
  uint64_t cleared = 0;  // The timestamp of the last delete (the clear stamp). Nothing written up to it counts (T12).
  // The next two are last-writer-wins registers: pairs of a stamp and a value, where the greater stamp wins.
  std::pair<uint64_t, KeyType> created = {};  // The type of the newest creation (T19).
  std::pair<uint64_t, int64_t> expiry = {};   // The expiry in Unix time; 0 = never (T18).
  // True once a sequencer has seen the time in `expiry` pass. The key is then absent whatever any clock says, until a
  // more recently set expiry revives it.
  bool lapsed = false;
  // The newest write timestamp seen from each writer, sorted by writer. If this list covers a write whose CellPart is
  // missing, a merge knows that the part was removed (T34).
  absl::InlinedVector<std::pair<CellWriter, uint64_t>, 1> seen;
  // An era (a round of tombstone collection) and a timestamp. This record includes all writes from before that era, and
  // none of them has a greater timestamp. So `seen` need not list their writers (T13).
  std::pair<Era, uint64_t> settled = {};
  Era written;  // The era (round of tombstone collection) in which the key was last written.
  Era born;     // The oldest era that the partition still accepted when the key was last found to have no record.
  std::vector<SubtotalReset> resets;  // In ascending order, with at most one for each subtotal.
  uint64_t places = 0;  // The highest CellPart::place (position in creation order) given to a hash's field.
  // Members may lie in the further records (pages) numbered from 1 to `pages`. `filled` tells a reader that loads no
  // pages whether the pages have members: it holds the timestamp and the type of the newest write to a page, or zeros
  // if all pages are empty. These two are the only fields that a write can lower. A merge may raise them again, which
  // does no harm (T15).
  PageNumber pages = 0;
  std::pair<uint64_t, KeyType> filled = {};
  Cell string;

  bool operator==(const HeadCore&) const = default;
};

// Returns a key for Head::fields: the type as one byte, then the name of the member or the piece.
inline std::string FieldName(KeyType type, std::string_view member) {
  return std::string(1, static_cast<char>(type)).append(member);
}
inline KeyType TypeOfField(std::string_view field) { return static_cast<KeyType>(field[0]); }
inline std::string_view MemberOfField(std::string_view field) { return field.substr(1); }

struct Head : HeadCore {
  using Fields = std::map<std::string, Cell, std::less<>>;
  Fields fields;  // No cell in it is empty.

  bool operator==(const Head&) const = default;

  // These three ignore the expiry.
  KeyType type() const;
  KeyType PagedType() const { return filled.first > cleared ? filled.second : KeyType::kNone; }
  std::vector<std::pair<std::string_view, std::string_view>> FieldsInOrder() const;
  int64_t expires_at_ms() const { return expiry.second; }
  bool HasExpired(int64_t now_ms) const { return lapsed || (expiry.second != 0 && expiry.second <= now_ms); }
  // Returns whether this record already reflects the write of `part`, or a later delete of the key.
  bool HasSeen(const CellPart& part) const;

  // Creates the key, which must be absent. A write of the string or of a cell must follow.
  void Create(const HeadWrite& write, KeyType new_type, int64_t expires_at);
  void SetText(const HeadWrite& write, std::string text);
  // Writes a text that only sets bits or raises registers. `kind` is kBits or kRegisters.
  void Raise(const HeadWrite& write, PartKind kind, std::string text);
  // Call this after the write that created the string. `former` is the timestamp of the key's previous creation. If
  // both sides of a network partition create the key and set bits, a merge then keeps the bits of both, even if only
  // one side had used the key before (T54).
  void NoteNewString(uint64_t former);
  // Like SetText, but keeps the rest of a long string, which lies in further records.
  void Overwrite(const HeadWrite& write, std::string text);
  // Increments the string by `delta`, plus `fraction`, which is empty or a Decimal.
  void Add(const HeadWrite& write, int64_t delta, std::string_view fraction = {});
  void SetExpiry(const HeadWrite& write, int64_t expires_at);
  void Delete(const HeadWrite& write);
  // Hides an expired key. The contents stay, because another site, or the other side of a network partition, may have
  // extended the expiry.
  void Lapse(const HeadWrite& write);
  // Deletes an expired key. A later write elsewhere, with a new expiry, survives the deletion.
  void Expire(const HeadWrite& write);

  // These two write to `cell`, a member of this record that the caller holds outside `fields`. To remove a member, call
  // NextStamp and Empty. That leaves `cleared` unchanged, so concurrent writes of other members survive (T17).
  void Assign(const HeadWrite& write, PartKind kind, std::string value, uint64_t place, Cell* cell);
  void AddTo(const HeadWrite& write, int64_t delta, uint64_t place, Cell* cell, std::string_view fraction = {});
  // Gives a field an expiry. It writes no value, because a value could survive a concurrent removal (S28).
  void Renew(const HeadWrite& write, int64_t expires_at, Cell* cell);
  // Empties a cell that is removed, replaced or moved. Adds other writers' current sums of increments to `resets`, so
  // that only their later increments will count (T12).
  void Empty(const HeadWrite& write, Cell* cell);
  uint64_t NextStamp(const HeadWrite& write);
  uint64_t PeekStamp(int64_t now_ms) const;
  uint64_t NewPlace(KeyType of) { return of == KeyType::kHash ? ++places : 0; }
  // Notes in the key's main record that `part` was written to one of the key's further records (pages).
  void NotePaged(const HeadWrite& write, KeyType of, const CellPart& part);

  void Join(const Head& other);
  // Removes the parts with stamps up to `stamp`, which must be below `newest`. Returns whether any may have existed,
  // here or in a page.
  bool ClearUpTo(uint64_t stamp);
  // Drops the entries of `resets` for the subtotals (sums of increments) that `writer` will never add to again, and
  // records those subtotals as closed ranges instead. `elements` are the fields that the caller holds outside `fields`.
  void CloseSubtotals(uint64_t writer, std::span<const Element::Ptr> elements);
  // Resolves concurrent creations with different types: removes the older type's data. Returns whether there was any
  // (T19).
  bool DropHiddenType();
  // Returns whether `seen` or `resets` has grown so large that Fold should be called.
  bool IsCrowded() const;
  // Combines the increments of all writers from before `era` into one sum per counter, and forgets those writers. This
  // record must already include everything that those writers will ever write (T13, T14).
  void Fold(Era era);

  // Encodes the head as in docs/internals/FORMAT.md, "Typed keys". `elements` are encoded as further fields.
  std::string Encode(std::span<const Element::Ptr> elements = {}) const;
  static absl::StatusOr<Head> Decode(std::string_view bytes);

 private:
  bool Has(KeyType wanted) const;
  CellPart NewPart(const HeadWrite& write, PartKind kind);
  void NoteSeen(const CellWriter& writer, uint64_t stamp);
  void NoteReset(const SubtotalReset& reset);
  void Clear(const HeadWrite& write, uint64_t up_to);
  void JoinCell(const Head& other, const Cell& theirs, Cell* mine) const;
  // Drops the entries of `seen` and `resets` that `cleared` and `settled` make redundant, and recomputes the cells'
  // texts.
  void Tidy();
};

}  // namespace henge
