// The head: the whole state of one key of a typed bucket (docs/design/0070-typed-buckets.md).
//
// A pure value. Join is commutative, associative and idempotent, and each write makes a head that includes the one
// before. A stamp is Unix time in the form of a hybrid clock, but above all stamps of the key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"
#include "core/model/types/cell.h"
#include "core/model/types/typed_value.h"

namespace henge {

// Who writes, and when.
struct HeadWrite {
  CellWriter writer;
  int64_t now_ms = 0;
};

// All of a head but its fields, so that a write to a large hash is cheap to undo.
struct HeadCore {
  uint64_t newest = 0;   // stamp
  uint64_t cleared = 0;  // no part up to this stamp counts (T12)
  // Registers: the greater stamp wins.
  std::pair<uint64_t, KeyType> created = {};  // T19
  std::pair<uint64_t, int64_t> expiry = {};   // Unix time; 0 = never (T18)
  // The newest stamp of each writer, ascending by writer. A part that was seen and is missing was removed (T34).
  absl::InlinedVector<std::pair<CellWriter, uint64_t>, 1> seen;
  // All writers before this era were seen to their end, which lies at or below this stamp (T13).
  std::pair<Era, uint64_t> settled = {};
  Era written;                        // the era of the last write
  Era born;                           // the partition's floor when the key had no record
  std::vector<SubtotalReset> resets;  // ascending, one for each subtotal
  uint64_t places = 0;                // that were given to fields
  size_t field_bytes = 0;
  Cell string;

  bool operator==(const HeadCore&) const = default;
};

struct Head : HeadCore {
  using Fields = std::map<std::string, Cell, std::less<>>;
  Fields fields;  // none is empty

  bool operator==(const Head&) const = default;

  // Both ignore the expiry.
  KeyType type() const;
  std::vector<std::pair<std::string_view, std::string_view>> FieldsInOrder() const;
  int64_t expires_at_ms() const { return expiry.second; }
  bool HasExpired(int64_t now_ms) const { return expiry.second != 0 && expiry.second <= now_ms; }
  // About its size in a record.
  size_t bytes() const { return field_bytes + string.bytes(); }

  // The key is absent. One of the next five writes has to follow.
  void Create(const HeadWrite& write, KeyType new_type, int64_t expires_at);
  void SetText(const HeadWrite& write, std::string text);
  void SetBits(const HeadWrite& write, std::string text);
  void Add(const HeadWrite& write, int64_t delta);
  void SetField(const HeadWrite& write, std::string_view name, std::string value);
  void AddToField(const HeadWrite& write, std::string_view name, int64_t delta);
  // The removal of the last field clears nothing (T17).
  void DeleteField(const HeadWrite& write, std::string_view name);
  void SetExpiry(const HeadWrite& write, int64_t expires_at);
  void Delete(const HeadWrite& write);
  // Deletes a key whose time is over. A later write elsewhere, with a new expiry, survives this.
  void Expire(const HeadWrite& write);

  void Join(const Head& other);
  // After concurrent creations of two types, removes the older one. Returns whether there was one (T19).
  bool DropHiddenType();
  // How many writers it has to tell apart.
  size_t CountWriters() const;
  // This head includes all that any writer before `era` will ever have written (T13, T14).
  void Fold(Era era);

  // docs/FORMAT.md, "Typed keys".
  std::string Encode() const;
  static absl::StatusOr<Head> Decode(std::string_view bytes);

 private:
  uint64_t NextStamp(const HeadWrite& write);
  CellPart NewPart(const HeadWrite& write, PartKind kind);
  void NoteSeen(const CellWriter& writer, uint64_t stamp);
  void NoteReset(const SubtotalReset& reset);
  bool HasSeen(const CellPart& part) const;
  void Empty(const HeadWrite& write, Cell* cell);
  void Clear(const HeadWrite& write, uint64_t up_to);
  void AddTo(const HeadWrite& write, int64_t delta, uint64_t place, Cell* cell);
  // Takes the field out of `field_bytes`, and returns it with its place.
  std::pair<Cell*, uint64_t> OpenField(std::string_view name);
  void JoinCell(const Head& other, const Cell& theirs, Cell* mine) const;
  // Drops what the clear and the settled era imply, and computes the texts and the size.
  void Tidy();
};

}  // namespace henge
