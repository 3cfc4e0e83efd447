// A cell: a string, or one member of a collection, as the parts that its writers have left
// (docs/internals/design/0070-typed-buckets.md).
//
// Pure values. A part never changes, except by a fold. A write removes the parts that it replaces, and adds one.
#pragma once

#include <algorithm>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "core/base/ids.h"

namespace henge {

// One sequencer, for as long as it serves a partition without a break, and within one era.
struct CellWriter {
  Era era;
  uint64_t id = 0;

  auto operator<=>(const CellWriter&) const = default;
};

// The numbers are those on disk.
enum class PartKind : uint8_t {
  kValue = 0,
  kBits = 1,       // a value in which bits were only set; `since` is the end of what came before it
  kSubtotal = 2,   // the increments of one writer; `since` is the stamp of the first (T11)
  kSum = 3,        // the subtotals before the era `since`, under the identity of the newest (T14)
  kRegisters = 4,  // as kBits, for a HyperLogLog whose registers were only raised
  kGreatest = 5,   // a value that gives way to concurrent ones with greater bytes
  // Scores that give way to higher or lower concurrent ones. `since` is the stamp of the plain value that they follow.
  kHighest = 6,
  kLowest = 7,
  kRenewal = 8,  // only an expiry, for the subtotals that have begun by `since`. It goes with the last of them (S28)
  kFirst = 9,    // a score that gives way to earlier concurrent ones
};

// The first stamp of a millisecond.
uint64_t StampAt(int64_t unix_ms);

// The expiry of a hash's field, as a register: the greater stamp wins.
struct FieldExpiry {
  uint64_t stamp = 0;  // 0: no write has set it
  int64_t at_ms = 0;   // Unix time; 0 = never

  auto operator<=>(const FieldExpiry&) const = default;
};

struct CellPart {
  uint64_t stamp = 0;
  CellWriter writer;
  PartKind kind = PartKind::kValue;
  uint64_t since = 0;
  uint64_t total = 0;       // modulo 2^64
  uint64_t place = 0;       // of a field, in the order of creation
  std::string bytes = {};   // of increments: empty, or a Decimal that comes on top of `total` (S33)
  FieldExpiry expiry = {};  // as its writer has left it
  // Not 0: the stamp at which the life began that the writer has found (T54). Increments record it for a field with an
  // expiry. Bits and registers record it for a string in which they were only ever raised.
  uint64_t life = 0;

  auto operator<=>(const CellPart&) const = default;
  std::pair<uint64_t, CellWriter> identity() const { return {stamp, writer}; }
  bool adds() const { return kind == PartKind::kSubtotal || kind == PartKind::kSum || kind == PartKind::kRenewal; }
  bool is_bound() const { return kind == PartKind::kHighest || kind == PartKind::kLowest || kind == PartKind::kFirst; }
  bool raises() const { return kind == PartKind::kBits || kind == PartKind::kRegisters; }
  // Whether its bits or registers count beside those of `newer`. They don't if the writer of that has ended their life.
  bool CountsBeside(const CellPart& newer) const {
    return kind == newer.kind && (since == newer.since || life > newer.since);
  }
  // The stamp of its first write; 0 if that is forgotten.
  uint64_t begun() const;
  // The stamp from which on its writer knows the field to have lived.
  uint64_t alive_since() const { return life != 0 ? life : begun(); }
};

// A subtotal as another writer saw it when it replaced the cell. If it goes on elsewhere, it counts from here (T12).
struct SubtotalReset {
  // With this bit in `since` it says instead that the writer goes on with no subtotal that has begun from there to
  // before `total`. The resets of these can go (S34).
  static constexpr uint64_t kClosed = uint64_t{1} << 63;

  CellWriter writer;
  uint64_t since = 0;
  uint64_t stamp = 0;
  uint64_t total = 0;
  std::string fraction = {};  // the bytes of the subtotal

  auto operator<=>(const SubtotalReset&) const = default;
  std::pair<CellWriter, uint64_t> subtotal() const { return {writer, since}; }
};

struct Cell {
  absl::InlinedVector<CellPart, 1> parts;  // ascending
  std::optional<std::string> computed;     // the text, unless that is the bytes of the last part

  bool operator==(const Cell&) const = default;
  bool empty() const { return parts.empty(); }
  std::string_view text() const {
    return computed.has_value() ? *computed : empty() ? std::string_view() : parts.back().bytes;
  }
  // About its size in a record.
  size_t bytes() const;

  // Returns whether there was one.
  template <class Predicate>
  bool RemoveParts(Predicate goes) {
    const size_t before = parts.size();
    parts.erase(std::remove_if(parts.begin(), parts.end(), goes), parts.end());
    return parts.size() < before;
  }
  // The index of the first part after the newest value. Only these increments count.
  size_t FirstCounted() const;
  // Not 0 if a field was created anew after the parts before this one had expired. Those don't count (T54).
  size_t FirstLiving() const;
  void DropFormerLives() { parts.erase(parts.begin(), parts.begin() + FirstLiving()); }
  // Returns the `life` for a part that joins these, which are of one life. It is 0 while none has an expiry.
  uint64_t LifeToRecord() const;
  // The newest of those that the newest value and the increments after it carry. A value without one removes older
  // ones, so the stamp is that of the value then.
  FieldExpiry Expiry() const;
  // To be called after each change of `parts`. `resets` ascend. It removes the renewals that have nothing left to
  // renew.
  void Compute(std::span<const SubtotalReset> resets);
  void Fold(Era settled, std::span<const SubtotalReset> resets);
};

}  // namespace henge
