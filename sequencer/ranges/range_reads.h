// Reads the stored records of a range for a sequencer, with all writes that earlier sequencers have acknowledged (T2).
//
// Runs on the sequencer's loop.
#pragma once

#include "core/model/quorum/range_merge.h"
#include "sequencer/model/range_page.h"
#include "sequencer/typed/key_loader.h"

namespace henge {

// Returns the first records of the range. It reads only this node's replica if that is known to lack nothing, and
// otherwise a majority, or the holders in reach of an owner that serves alone.
Task<absl::StatusOr<MergedRange>> ReadStoredRange(KeyLoaderPtr loader, ListQuestion question, MonotonicTime deadline);

}  // namespace henge
