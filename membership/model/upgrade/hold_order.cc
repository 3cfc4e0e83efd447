#include "membership/model/upgrade/hold_order.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace henge {

bool HoldOrder::Ends(MemberId member) const { return resumed && std::ranges::count(untold, member) > 0; }

HoldOrder HoldAfter(const HoldOrder& known, int64_t wall_ms) {
  const uint64_t next = std::min(known.number + 1, kHoldNumberMax);
  return {.number = std::max(next, static_cast<uint64_t>(std::max<int64_t>(wall_ms, 0)))};
}

HoldOrder ResumeOf(const HoldOrder& known, std::vector<MemberId> members) {
  return {.number = std::max<uint64_t>(known.number, 1), .resumed = true, .untold = std::move(members)};
}

HoldOrder LaterOf(const HoldOrder& a, const HoldOrder& b) {
  const std::pair rank_of_a(a.number, a.resumed);
  const std::pair rank_of_b(b.number, b.resumed);
  if (rank_of_a != rank_of_b) return rank_of_a > rank_of_b ? a : b;
  HoldOrder both{.number = a.number, .resumed = a.resumed};
  std::ranges::copy_if(a.untold, std::back_inserter(both.untold), [&b](MemberId member) { return b.Ends(member); });
  return both;
}

void MemberHold::Learn(const HoldOrder& heard, MemberId self, int64_t wall_ms) {
  order = LaterOf(order, heard);
  if (!unnumbered || (!order.holds() && !order.Ends(self))) return;
  // The unnumbered hold may be later than the numbered one, so the resume of that one must not end it.
  if (order.holds()) order = HoldAfter(order, wall_ms);
  unnumbered = false;
}

}  // namespace henge
