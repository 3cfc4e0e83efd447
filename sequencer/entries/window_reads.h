// Reads the entry records in the holders' windows, as ordinary records.
//
// Runs on the sequencer's loop. `core` must outlive the tasks.
#pragma once

#include <cstddef>

#include "core/runtime/task.h"
#include "sequencer/terms/sequencer_core.h"
#include "storage/model/entry.h"

namespace henge {

// Reads entry record `index` of the window of `holder`, which may be this node.
Task<absl::StatusOr<Entry>> FetchEntry(SequencerCore* core, MemberId holder, PartitionId partition, size_t index);

// Merges the windows of the holders that answer quickly into this node's window, as anti-entropy would do later.
Task<void> RepairWindow(SequencerCore* core, PartitionId partition);

}  // namespace henge
