// Finds the nodes that must get a hint, by the present ring (P18, P34). Pure.
#pragma once

#include <vector>

#include "core/model/ring/ring.h"
#include "storage/hints/hint_store.h"

namespace henge {

enum class HintFate : uint8_t {
  kDeliver,  // to all of `to`; it is removed when all have it durably
  kDrop,     // its bucket was dropped for good
  kWait,     // this node doesn't know its bucket yet, or nobody owns the partition
};

struct HintRoute {
  HintFate fate = HintFate::kWait;
  std::vector<MemberId> to;
  bool redirected = false;  // the target is no owner any more, or the partition moves: all its holders get the hint
};

HintRoute RouteOf(const Ring& ring, const HintKey& key);

}  // namespace henge
