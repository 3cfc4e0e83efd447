// Reads the entries in the slots of holders, as the ordinary records that they are.
//
// On the sequencer's loop; `core` outlives the tasks.
#pragma once

#include <cstddef>

#include "core/runtime/task.h"
#include "sequencer/terms/sequencer_core.h"
#include "storage/model/entry.h"

namespace henge {

// `holder` may be this node.
Task<absl::StatusOr<Entry>> FetchEntry(SequencerCore* core, MemberId holder, PartitionId partition, size_t slot);

// Merges the slots of the holders that answer soon into this node's, as anti-entropy would later.
Task<void> RepairWindow(SequencerCore* core, PartitionId partition);

}  // namespace henge
