// How the operating system shares the cores among a node's threads.
#pragma once

#include "absl/status/status.h"

namespace henge {

// Applies to the calling thread and the threads that it creates from now on. A thread that becomes runnable does not
// preempt the running one (SCHED_BATCH, sched(7)). The running thread keeps producing work until it blocks. Its
// consumers then find larger batches, and the node switches context less often. On idle cores nothing changes. Needs no
// privilege.
absl::Status LetRunningThreadsFinish();

// Raises the nice value of the calling thread, for good. It then gets about a tenth of the time of each other thread
// that wants its core, and all of an idle one. Needs no privilege.
absl::Status LowerPriorityOfThisThread();

}  // namespace henge
