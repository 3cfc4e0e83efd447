// The head: the value of one record of a typed bucket (docs/internals/design/0070-typed-buckets.md). That is a whole
// key, unless it is a collection with further pages.
//
// A pure value. Join is commutative, associative and idempotent, and each write makes a head that includes the one
// before. A stamp is Unix time in the form of a hybrid clock, but above all stamps of the key.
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

// Who writes, and when.
struct HeadWrite {
  CellWriter writer;
  int64_t now_ms = 0;
  bool records_lives = true;  // all who may read the record have kLevelOfLives
};

// All of a head but its fields, so that a write is cheap to undo.
struct HeadCore {
  uint64_t newest = 0;   // stamp
  uint64_t cleared = 0;  // no part up to this stamp counts (T12)
  // Registers: the greater stamp wins.
  std::pair<uint64_t, KeyType> created = {};  // T19
  std::pair<uint64_t, int64_t> expiry = {};   // Unix time; 0 = never (T18)
  // A sequencer has seen this expiry pass. The key is then absent by every clock, but a newer expiry shows it again.
  bool lapsed = false;
  // The newest stamp of each writer, ascending by writer. A part that was seen and is missing was removed (T34).
  absl::InlinedVector<std::pair<CellWriter, uint64_t>, 1> seen;
  // All writers before this era were seen to their end, which lies at or below this stamp (T13).
  std::pair<Era, uint64_t> settled = {};
  Era written;                        // the era of the last write
  Era born;                           // the partition's floor when the key had no record
  std::vector<SubtotalReset> resets;  // ascending, one for each subtotal
  uint64_t places = 0;                // that were given to fields
  // Members may lie in the pages from 1 to this one. `filled` is for those who read no pages: the newest write to them
  // and its type, unless they are empty. Only these two can fall, and a join may raise them again without harm (T15).
  PageNumber pages = 0;
  std::pair<uint64_t, KeyType> filled = {};
  Cell string;

  bool operator==(const HeadCore&) const = default;
};

// The name of a field is the type of its key as one byte, then the name of the member or the piece.
inline std::string FieldName(KeyType type, std::string_view member) {
  return std::string(1, static_cast<char>(type)).append(member);
}
inline KeyType TypeOfField(std::string_view field) { return static_cast<KeyType>(field[0]); }
inline std::string_view MemberOfField(std::string_view field) { return field.substr(1); }

struct Head : HeadCore {
  using Fields = std::map<std::string, Cell, std::less<>>;
  Fields fields;  // none is empty

  bool operator==(const Head&) const = default;

  // These three ignore the expiry.
  KeyType type() const;
  KeyType PagedType() const { return filled.first > cleared ? filled.second : KeyType::kNone; }
  std::vector<std::pair<std::string_view, std::string_view>> FieldsInOrder() const;
  int64_t expires_at_ms() const { return expiry.second; }
  bool HasExpired(int64_t now_ms) const { return lapsed || (expiry.second != 0 && expiry.second <= now_ms); }
  // Whether it includes the write of `part`, or a clear above it.
  bool HasSeen(const CellPart& part) const;

  // The key is absent. A write of the string or of a cell has to follow.
  void Create(const HeadWrite& write, KeyType new_type, int64_t expires_at);
  void SetText(const HeadWrite& write, std::string text);
  // `kind` is kBits or kRegisters.
  void Raise(const HeadWrite& write, PartKind kind, std::string text);
  // Follows the write that has created the string, which had last been created at the stamp `former`. Bits that two
  // sides set in a new key then join, whatever only one of them has done with the key before (T54).
  void NoteNewString(uint64_t former);
  // As SetText, but it leaves the pieces of the string alone.
  void Overwrite(const HeadWrite& write, std::string text);
  // `fraction` is empty, or a Decimal that is added, too.
  void Add(const HeadWrite& write, int64_t delta, std::string_view fraction = {});
  void SetExpiry(const HeadWrite& write, int64_t expires_at);
  void Delete(const HeadWrite& write);
  // Hides a key whose time is over. It stays whole, since another side may have renewed it.
  void Lapse(const HeadWrite& write);
  // Deletes a key whose time is over. A later write elsewhere, with a new expiry, survives this.
  void Expire(const HeadWrite& write);

  // Writes to one of its cells, which the caller keeps. A removal needs only a stamp, and clears nothing (T17).
  void Assign(const HeadWrite& write, PartKind kind, std::string value, uint64_t place, Cell* cell);
  void AddTo(const HeadWrite& write, int64_t delta, uint64_t place, Cell* cell, std::string_view fraction = {});
  // Gives a field an expiry, and writes no value that could outlast a concurrent removal (S28).
  void Renew(const HeadWrite& write, int64_t expires_at, Cell* cell);
  // For a value that is removed or goes elsewhere. Notes the subtotals that other writers may continue (T12).
  void Empty(const HeadWrite& write, Cell* cell);
  uint64_t NextStamp(const HeadWrite& write);
  uint64_t PeekStamp(int64_t now_ms) const;
  uint64_t NewPlace(KeyType of) { return of == KeyType::kHash ? ++places : 0; }
  // `part` was written to a further page.
  void NotePaged(const HeadWrite& write, KeyType of, const CellPart& part);

  void Join(const Head& other);
  // Removes the parts up to `stamp`, which lies below the newest one. Returns whether there may have been any.
  bool ClearUpTo(uint64_t stamp);
  // Notes which subtotals the writer with this id has ended, and drops their resets. `elements` are further fields.
  void CloseSubtotals(uint64_t writer, std::span<const Element::Ptr> elements);
  // After concurrent creations of two types, removes the older one. Returns whether there was one (T19).
  bool DropHiddenType();
  // Whether it has to tell so many writers apart that it should be folded.
  bool IsCrowded() const;
  // This head includes all that any writer before `era` will ever have written (T13, T14).
  void Fold(Era era);

  // docs/internals/FORMAT.md, "Typed keys". `elements` are further fields.
  std::string Encode(std::span<const Element::Ptr> elements = {}) const;
  static absl::StatusOr<Head> Decode(std::string_view bytes);

 private:
  bool Has(KeyType wanted) const;
  CellPart NewPart(const HeadWrite& write, PartKind kind);
  void NoteSeen(const CellWriter& writer, uint64_t stamp);
  void NoteReset(const SubtotalReset& reset);
  void Clear(const HeadWrite& write, uint64_t up_to);
  void JoinCell(const Head& other, const Cell& theirs, Cell* mine) const;
  // Drops what the clear and the settled era imply, and computes the texts.
  void Tidy();
};

}  // namespace henge
