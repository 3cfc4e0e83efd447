// A cell is the mergeable form of a string, or of one member of a collection
// (docs/internals/design/0070-typed-buckets.md). It is a set of parts: values and subtotals of increments, each with
// its stamp and its writer.
//
// Pure values. A write removes the parts that it replaces, and adds one. Only a fold changes a part's value.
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

// The author of a part: one sequencer, for as long as it serves a partition without a break and within one era.
struct CellWriter {
  Era era;
  uint64_t id = 0;

  auto operator<=>(const CellWriter&) const = default;
};

// How a part merges with concurrent ones. The numbers are stored on disk.
enum class PartKind : uint8_t {
  kValue = 0,
  kBits = 1,       // A value whose writes only set bits. `since` is the stamp at which the previous value ended.
  kSubtotal = 2,   // The sum of one writer's increments. `since` is the stamp of the first increment (T11).
  kSum = 3,        // The folded subtotals of the eras before `since`. It takes the newest one's identity (T14).
  kRegisters = 4,  // Like kBits, for a HyperLogLog whose writes only raised registers.
  kGreatest = 5,   // A value that loses to a concurrent one with greater bytes.
  // A kHighest score loses to a higher concurrent score, and a kLowest score to a lower one. These two and kFirst are
  // called bounds. `since` is the stamp of the last plain value before the bound.
  kHighest = 6,
  kLowest = 7,
  // A new expiry, without a value, for the subtotals begun by `since`. It is dropped with the last of them (S28).
  kRenewal = 8,
  kFirst = 9,  // A score that loses to an earlier concurrent one.
};

// Returns the lowest stamp of the given millisecond.
uint64_t StampAt(int64_t unix_ms);

// The expiry of a hash's field. It is a last-writer-wins register: the greater stamp wins.
struct FieldExpiry {
  uint64_t stamp = 0;  // The stamp of the write that set the expiry; 0 if none has.
  int64_t at_ms = 0;   // Unix time; 0 = never

  auto operator<=>(const FieldExpiry&) const = default;
};

// One write's contribution to a cell.
struct CellPart {
  uint64_t stamp = 0;
  CellWriter writer;
  PartKind kind = PartKind::kValue;
  uint64_t since = 0;       // The meaning depends on `kind`; see PartKind.
  uint64_t total = 0;       // The sum of the integer increments, modulo 2^64.
  uint64_t place = 0;       // The position of a hash's field in the order of creation.
  std::string bytes = {};   // The value. In increments it is empty, or a Decimal that is added to `total` (S33).
  FieldExpiry expiry = {};  // The field's expiry as this part's writer left it.
  // The stamp at which the cell's current life began, as the writer found it; 0 if not recorded (T54). Increments
  // record it in a field with an expiry. Bits and registers record it in a string that was only ever raised.
  uint64_t life = 0;

  auto operator<=>(const CellPart&) const = default;
  std::pair<uint64_t, CellWriter> identity() const { return {stamp, writer}; }
  bool adds() const { return kind == PartKind::kSubtotal || kind == PartKind::kSum || kind == PartKind::kRenewal; }
  bool is_bound() const { return kind == PartKind::kHighest || kind == PartKind::kLowest || kind == PartKind::kFirst; }
  bool raises() const { return kind == PartKind::kBits || kind == PartKind::kRegisters; }
  // Returns whether this part's bits or registers are joined with those of `newer`. They are not if the writer of
  // `newer` has ended their life.
  bool CountsBeside(const CellPart& newer) const {
    return kind == newer.kind && (since == newer.since || life > newer.since);
  }
  // Returns the stamp of the part's first write, or 0 if a fold has lost that stamp.
  uint64_t begun() const;
  // Returns the earliest stamp at which the part's writer knows that the field existed.
  uint64_t alive_since() const { return life != 0 ? life : begun(); }
};

// A subtotal as another writer saw it when replacing the cell. If the subtotal's own writer keeps adding to it, only
// the difference from this state counts (T12).
struct SubtotalReset {
  // With this bit set in `since`, the entry is a closed range instead of a reset: `writer` continues no subtotal that
  // began in [since - kClosed, total). The resets of those subtotals can be dropped (S34).
  static constexpr uint64_t kClosed = uint64_t{1} << 63;

  CellWriter writer;
  uint64_t since = 0;
  uint64_t stamp = 0;
  uint64_t total = 0;
  std::string fraction = {};  // The subtotal's `bytes`: empty, or a Decimal.

  auto operator<=>(const SubtotalReset&) const = default;
  std::pair<CellWriter, uint64_t> subtotal() const { return {writer, since}; }
};

struct Cell {
  absl::InlinedVector<CellPart, 1> parts;  // In ascending order, so the newest part is last.
  std::optional<std::string> computed;     // The cell's text, unless that is just the bytes of the last part.

  bool operator==(const Cell&) const = default;
  bool empty() const { return parts.empty(); }
  std::string_view text() const {
    return computed.has_value() ? *computed : empty() ? std::string_view() : parts.back().bytes;
  }
  // Returns the cell's approximate size in a record.
  size_t bytes() const;

  // Removes the parts that match the predicate. Returns whether any did.
  template <class Predicate>
  bool RemoveParts(Predicate goes) {
    const size_t before = parts.size();
    parts.erase(std::remove_if(parts.begin(), parts.end(), goes), parts.end());
    return parts.size() < before;
  }
  // Returns the index of the first part after the newest value. Only the increments from there on count.
  size_t FirstCounted() const;
  // Returns the index of the first part of the field's current life. It is above 0 if the field was created again after
  // the earlier parts had expired. Those parts don't count (T54).
  size_t FirstLiving() const;
  void DropFormerLives() { parts.erase(parts.begin(), parts.begin() + FirstLiving()); }
  // Returns the `life` for a new part of this cell, or 0 if no part has an expiry. All parts must be of one life.
  uint64_t LifeToRecord() const;
  // Returns the newest expiry among the newest value and the increments after it. A value without an expiry cancels
  // older expiries: it counts as "never", under the value's own stamp.
  FieldExpiry Expiry() const;
  // Recomputes the text, and removes the renewals that have nothing left to renew. Call it after each change of
  // `parts`. `resets` must be in ascending order.
  void Compute(std::span<const SubtotalReset> resets);
  // Replaces the increments of all writers before the era `settled` by one kSum part (T14).
  void Fold(Era settled, std::span<const SubtotalReset> resets);
};

}  // namespace henge
