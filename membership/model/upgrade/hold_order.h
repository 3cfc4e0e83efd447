// An operator's order to hold the upgrade, or to resume it, as the members pass it on
// (docs/internals/design/0050-upgrades.md). Does no I/O.
//
// Each hold has a number above all that its node knew. A resume names the hold that it ends. So members agree on the
// last order whichever way it reaches them, and a resume never ends a hold that was given after it.
//
// Releases before 0.7 keep only whether they hold. Such a hold is "unnumbered".
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/fields.h"
#include "core/base/ids.h"
#include "core/base/limits.h"

namespace henge {

inline constexpr uint64_t kHoldNumberMax = INT64_MAX;

struct HoldOrder {
  uint64_t number = 0;  // 0 if no order is known
  bool resumed = false;
  // Of a resume: the members that are not known to have heard of it, ascending. An unnumbered hold at one of them is
  // from before the resume. At any other member it is a later order.
  std::vector<MemberId> untold = {};

  bool operator==(const HoldOrder&) const = default;
  bool holds() const { return number != 0 && !resumed; }
  // Returns whether this order ends an unnumbered hold at `member`.
  bool Ends(MemberId member) const;

  static auto Fields(auto& m) {
    return field::List(field::UpTo(m.number, kHoldNumberMax), m.resumed, field::UpTo(m.untold, kMembersMax));
  }
};

// Returns a hold that is later than `known`. The clock makes it later than the orders that this node has missed, too.
HoldOrder HoldAfter(const HoldOrder& known, int64_t wall_ms);
// Returns the resume that ends `known`, and that `members` have yet to hear of.
HoldOrder ResumeOf(const HoldOrder& known, std::vector<MemberId> members);
// Returns the later one of two orders. It is commutative, associative and idempotent.
HoldOrder LaterOf(const HoldOrder& a, const HoldOrder& b);

// What one member knows.
struct MemberHold {
  HoldOrder order;
  bool unnumbered = false;  // its store has a hold that an earlier release has written

  bool operator==(const MemberHold&) const = default;
  bool holds() const { return unnumbered || order.holds(); }
  // Takes in an order that another member knows. `self` is the member that this belongs to.
  void Learn(const HoldOrder& heard, MemberId self, int64_t wall_ms);
};

}  // namespace henge
