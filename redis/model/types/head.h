// A head is the value of one record of a typed bucket (docs/internals/design/0070-typed-buckets.md). It holds a whole
// key, unless the key is a collection with further pages.
//
// A pure value. Join is commutative, associative and idempotent, and each write makes a head that includes the one
// before. A write's stamp is its Unix time in the form of a hybrid clock, raised above all earlier stamps of the key.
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
  bool records_lives = true;  // Parts may record their `life`, because all readers of the record have kLevelOfLives.
};

// Everything in a head except its fields. A copy of it is small, so a write is cheap to undo.
struct HeadCore {
  uint64_t newest = 0;   // The greatest stamp of any write.
  uint64_t cleared = 0;  // The clear stamp: no part with a stamp up to this one counts (T12).
  // The next two are last-writer-wins registers: pairs of a stamp and a value, where the greater stamp wins.
  std::pair<uint64_t, KeyType> created = {};  // The type of the newest creation (T19).
  std::pair<uint64_t, int64_t> expiry = {};   // The expiry in Unix time; 0 = never (T18).
  // A sequencer has seen `expiry` pass. The key is then absent whatever a clock says, until a newer expiry revives it.
  bool lapsed = false;
  // The newest stamp seen from each writer, sorted by writer. A part that was seen but is missing was removed (T34).
  absl::InlinedVector<std::pair<CellWriter, uint64_t>, 1> seen;
  // An era and a stamp. The head includes all writes from before that era, and none has a greater stamp (T13).
  std::pair<Era, uint64_t> settled = {};
  Era written;                        // The era of the last write.
  Era born;                           // The partition's floor era at the time when the key had no record.
  std::vector<SubtotalReset> resets;  // In ascending order, with at most one for each subtotal.
  uint64_t places = 0;                // The highest `place` that was given to a field.
  // Members may lie in the pages from 1 to `pages`. `filled` serves readers that load no pages: it holds the stamp and
  // the type of the newest write to a page, or zeros if all pages are empty. Only these two fields can decrease, and a
  // join may raise them again without harm (T15).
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
  // Returns whether this head includes the write of `part`, or a later clear.
  bool HasSeen(const CellPart& part) const;

  // Creates the key, which must be absent. A write of the string or of a cell must follow.
  void Create(const HeadWrite& write, KeyType new_type, int64_t expires_at);
  void SetText(const HeadWrite& write, std::string text);
  // Writes a text that only sets bits or raises registers. `kind` is kBits or kRegisters.
  void Raise(const HeadWrite& write, PartKind kind, std::string text);
  // Call this after the write that created the string. `former` is the stamp of the key's previous creation. Bits that
  // two sides set in a new key then join, even if only one side used the key before (T54).
  void NoteNewString(uint64_t former);
  // Like SetText, but keeps the string's further pieces.
  void Overwrite(const HeadWrite& write, std::string text);
  // Increments the string by `delta`, plus `fraction`, which is empty or a Decimal.
  void Add(const HeadWrite& write, int64_t delta, std::string_view fraction = {});
  void SetExpiry(const HeadWrite& write, int64_t expires_at);
  void Delete(const HeadWrite& write);
  // Hides an expired key. The contents stay, because another side may have renewed the key.
  void Lapse(const HeadWrite& write);
  // Deletes an expired key. A later write elsewhere, with a new expiry, survives the deletion.
  void Expire(const HeadWrite& write);

  // These two write to a cell of this head that the caller holds. To remove a cell, call NextStamp and Empty; that does
  // not raise the clear stamp (T17).
  void Assign(const HeadWrite& write, PartKind kind, std::string value, uint64_t place, Cell* cell);
  void AddTo(const HeadWrite& write, int64_t delta, uint64_t place, Cell* cell, std::string_view fraction = {});
  // Gives a field an expiry. It writes no value, because a value could survive a concurrent removal (S28).
  void Renew(const HeadWrite& write, int64_t expires_at, Cell* cell);
  // Empties a cell that is removed, replaced or moved. Notes resets for the subtotals that other writers may continue
  // (T12).
  void Empty(const HeadWrite& write, Cell* cell);
  uint64_t NextStamp(const HeadWrite& write);
  uint64_t PeekStamp(int64_t now_ms) const;
  uint64_t NewPlace(KeyType of) { return of == KeyType::kHash ? ++places : 0; }
  // Notes in the head that `part` was written to a further page.
  void NotePaged(const HeadWrite& write, KeyType of, const CellPart& part);

  void Join(const Head& other);
  // Removes the parts with stamps up to `stamp`, which must be below `newest`. Returns whether any may have existed,
  // here or in a page.
  bool ClearUpTo(uint64_t stamp);
  // Notes which subtotals the writer with this id has ended, and drops their resets. `elements` are the fields that the
  // caller holds outside `fields`.
  void CloseSubtotals(uint64_t writer, std::span<const Element::Ptr> elements);
  // Resolves concurrent creations with different types: removes the older type's data. Returns whether there was any
  // (T19).
  bool DropHiddenType();
  // Returns whether the head tracks so many writers or resets that it should be folded.
  bool IsCrowded() const;
  // Sums up the subtotals of the writers before `era`, and forgets those writers. The head must already include
  // everything that they will ever write (T13, T14).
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
  // Drops the entries that the clear stamp and the settled era make redundant, and recomputes the cells' texts.
  void Tidy();
};

}  // namespace henge
