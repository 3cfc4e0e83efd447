// Counts or deletes the keys of a range, page by page, in a versioned or a typed bucket
// (docs/internals/design/0081-transactions-and-ranges.md).
//
// One call works for a short time and holds one page in memory. Its reply has a cursor, before which all is done.
//
// Runs on the dispatcher's loop. `core` must outlive the task.
#pragma once

#include "coordinator/dispatch/command_cluster.h"

namespace henge {

// Serves a kCountRange or a kDeleteRange. It fails only if it has made no progress.
Task<ClientReply> RunRangeLoop(DispatchCore* core, ClientRequest request, MonotonicTime deadline);

}  // namespace henge
