// `henge range --count` and `henge delete-range`: they go through a whole range, and print only a number.
#pragma once

#include <string>

#include "henge/range.h"
#include "tools/cli/common/context.h"

namespace henge::cli {

enum class RangeWork { kCount, kDelete };

// Takes the bounds and the cursor from `bounds`. After a failure or a signal, prints the cursor with which to go on.
ExitCode RunRangeLoop(Context& context, RangeWork work, const std::string& prefix, RangeLoopOptions bounds);

// Says what a range may have missed, if a page or a step had these facts.
void SayIfRangeIsPartial(Context& context, const Facts& facts, const std::string& consequence);

}  // namespace henge::cli
