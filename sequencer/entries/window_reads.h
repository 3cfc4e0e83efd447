// Reads entry records through the ordinary read path for records. Each holder of a partition keeps the partition's last
// two batches in two such records, which are called its window.
//
// Runs on the sequencer's loop. `core` must outlive the tasks.
#pragma once

#include <cstddef>

#include "core/runtime/task.h"
#include "sequencer/terms/sequencer_core.h"
#include "storage/model/entry.h"

namespace henge {

// Reads one of the two records in which `holder` keeps the partition's last two batches; `index` says which. `holder`
// may be this node.
Task<absl::StatusOr<Entry>> FetchEntry(SequencerCore* core, MemberId holder, PartitionId partition, size_t index);

// Merges the records in which other holders keep the partition's last two batches into this node's own, as anti-entropy
// would do later. Ignores holders that don't answer quickly.
Task<void> RepairWindow(SequencerCore* core, PartitionId partition);

}  // namespace henge
