// A cell is the mergeable form of a string, or of one member of a collection
// (docs/internals/design/0070-typed-buckets.md). It is a set of parts. A part is a value or a subtotal (the sum of one
// writer's increments), and carries its writer and its stamp (a hybrid clock timestamp).
//
// These types do no I/O. A write removes the parts that it replaces, and adds one part. Only Cell::Fold, which combines
// old subtotals, changes the value of an existing part.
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

// Identifies who wrote a part of a cell. A sequencer becomes a new writer after each break in serving the partition,
// and in each era (the period between two rounds of tombstone collection).
struct CellWriter {
  Era era;
  uint64_t id = 0;

  auto operator<=>(const CellWriter&) const = default;
};

// How a part of a cell merges with concurrently written parts. The numbers are stored on disk.
enum class PartKind : uint8_t {
  kValue = 0,
  kBits = 1,      // A value whose writes only set bits. `since` is the stamp at which the previous value ended.
  kSubtotal = 2,  // The sum of one writer's increments. `since` is the stamp of the first increment (T11).
  // The combined subtotals of the writers from eras before `since`, under the timestamp and writer of the newest of
  // those subtotals (T14).
  kSum = 3,
  kRegisters = 4,  // Like kBits, for a HyperLogLog whose writes only raised registers.
  kGreatest = 5,   // A value that loses to a concurrent one with greater bytes.
  // A kHighest score (ZADD GT) loses to a higher concurrent score, and a kLowest score (ZADD LT) to a lower one. These
  // two and kFirst are called bounds. `since` is the timestamp of the last unconditional write before the bound.
  kHighest = 6,
  kLowest = 7,
  // A new expiry for a counter, without a value. It applies to the kSubtotal parts that began at or before the
  // timestamp `since`, and is dropped once all of those parts are gone (S28).
  kRenewal = 8,
  kFirst = 9,  // A score that loses to an earlier concurrent one.
};

// Returns the lowest hybrid clock timestamp within the given millisecond.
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
  uint64_t since = 0;  // The meaning depends on `kind`; see PartKind.
  uint64_t total = 0;  // The sum of the integer increments, modulo 2^64.
  uint64_t place = 0;  // The position of a hash's field in the order of creation.
  // The value. In a part that holds increments: empty, or a Decimal that is added to `total` (S33).
  std::string bytes = {};
  FieldExpiry expiry = {};  // The field's expiry as this part's writer left it.
  // The timestamp at which the field or string was last created, as far as the writer knew; 0 if not recorded. A merge
  // needs it to leave out what was written before an expiry or a delete (T54). It is recorded by increments of a field
  // with an expiry, and by kBits and kRegisters parts of a string that had no other kind of write.
  uint64_t life = 0;

  auto operator<=>(const CellPart&) const = default;
  std::pair<uint64_t, CellWriter> identity() const { return {stamp, writer}; }
  bool adds() const { return kind == PartKind::kSubtotal || kind == PartKind::kSum || kind == PartKind::kRenewal; }
  bool is_bound() const { return kind == PartKind::kHighest || kind == PartKind::kLowest || kind == PartKind::kFirst; }
  bool raises() const { return kind == PartKind::kBits || kind == PartKind::kRegisters; }
  // Returns whether this part's bits or HyperLogLog registers are merged with those of `newer`. They are not merged if
  // the writer of `newer` had deleted or overwritten the value that this part belongs to.
  bool CountsBeside(const CellPart& newer) const {
    return kind == newer.kind && (since == newer.since || life > newer.since);
  }
  // Returns the timestamp of the part's first write. Returns 0 for a kSum part, which doesn't keep that timestamp.
  uint64_t begun() const;
  // Returns the earliest stamp at which the part's writer knows that the field existed.
  uint64_t alive_since() const { return life != 0 ? life : begun(); }
};

// The state of one writer's subtotal (its sum of increments) when another writer overwrote or deleted the counter. If
// the first writer keeps adding to that subtotal, only the difference from this state counts (T12).
struct SubtotalReset {
  // With this bit set in `since`, the struct describes a closed range of timestamps instead: `writer` will add no more
  // to any subtotal that began in [since - kClosed, total). The SubtotalReset entries of those subtotals can then be
  // dropped (S34).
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
  // Returns the index of the first part that was written since the field was last created. The index is above 0 if the
  // field expired and was then created again. The parts before the index don't count (T54).
  size_t FirstLiving() const;
  void DropFormerLives() { parts.erase(parts.begin(), parts.begin() + FirstLiving()); }
  // Returns when the field was created, as the timestamp to store in a new part's `life`. Returns 0 if no part has an
  // expiry. The cell must hold no parts from before the field's last creation.
  uint64_t LifeToRecord() const;
  // Returns the newest expiry among the newest value and the increments after it. A value without an expiry cancels
  // older expiries: it counts as "never", under the value's own stamp.
  FieldExpiry Expiry() const;
  // Recomputes the cell's text, and removes each kRenewal part (a new expiry) whose increments are all gone. Call it
  // after each change of `parts`. `resets` must be in ascending order.
  void Compute(std::span<const SubtotalReset> resets);
  // Replaces the increments of all writers whose era is before `settled` by one kSum part, so that a counter doesn't
  // grow with each writer that it ever had (T14).
  void Fold(Era settled, std::span<const SubtotalReset> resets);
};

}  // namespace henge
