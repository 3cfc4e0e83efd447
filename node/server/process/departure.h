// Lets a member that has given all its data away finish leaving before its process ends.
#pragma once

#include "core/base/time.h"
#include "node/shards/node.h"

namespace henge {

// If `node` is leaving and owns nothing any more, blocks until it has left, or for most of `patience`. Returns the time
// that has passed. Only a running member can tell that it keeps no hints. Stopped a moment too early, it would hold up
// splits, conversions and reaping until an operator steps in.
Duration AwaitDeparture(Node& node, Duration patience);

}  // namespace henge
