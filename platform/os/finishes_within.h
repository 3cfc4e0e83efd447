// Bounds work that may never end, such as closing a file on a disk that doesn't answer.
#pragma once

#include <functional>

#include "core/base/time.h"

namespace henge {

// Runs `work` on a thread of its own, and waits for its end, at most for `patience`. False: it still runs. The process
// must then end without touching what `work` uses.
bool FinishesWithin(Duration patience, std::function<void()> work);

}  // namespace henge
