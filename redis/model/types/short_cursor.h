// The cursors of HSCAN, SSCAN and ZSCAN, and of SCAN in a script or a transaction. The functions are pure.
//
// These scans go by a *position* of 53 bits, which is derived from a name. A cursor holds only the upper bits of one,
// because Lua prints just 14 digits of a number, and a rounded cursor would skip names.
//
// Up to release 0.6 the cursor was the whole position. A scan may pass between the releases during an upgrade, so any
// number above the range of short cursors still counts as a position. A node of 0.6 reads a short cursor as a
// position too. That is an earlier one, so the scan repeats names and skips none.
#pragma once

#include <algorithm>
#include <cstdint>

namespace henge {

inline constexpr int kScanPositionBits = 53;
// With few bits, short cursors lie in a range in which a whole position hardly ever ends a page: one in 2^25 does.
inline constexpr int kShortCursorBits = 28;
// The cursors of SCAN outside of scripts and transactions are all below this number. They begin these scans again.
inline constexpr uint64_t kShortCursorBase = uint64_t{1} << 31;

constexpr bool IsShortCursor(uint64_t cursor) {
  return cursor >= kShortCursorBase && cursor < kShortCursorBase + (uint64_t{1} << kShortCursorBits);
}

constexpr uint64_t PositionOfCursor(uint64_t cursor) {
  if (cursor < kShortCursorBase) return 0;
  return IsShortCursor(cursor) ? (cursor - kShortCursorBase) << (kScanPositionBits - kShortCursorBits) : cursor;
}

// Returns the first position after `last` at which a page may end. It is greater than any short cursor.
constexpr uint64_t PageEndAfter(uint64_t last) {
  constexpr uint64_t kDroppedBits = (uint64_t{1} << (kScanPositionBits - kShortCursorBits)) - 1;
  return std::max((last | kDroppedBits) + 1, 2 * kShortCursorBase);
}

// Returns the cursor that goes on at `end`, or 0 if no position is left. `end` must be a place at which a page may end.
constexpr uint64_t CursorOfPageEnd(uint64_t end) {
  return end >> kScanPositionBits != 0 ? 0 : kShortCursorBase + (end >> (kScanPositionBits - kShortCursorBits));
}

}  // namespace henge
