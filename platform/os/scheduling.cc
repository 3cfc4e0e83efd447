#include "platform/os/scheduling.h"

#include <sched.h>
#include <unistd.h>

#include <cerrno>

namespace henge {

absl::Status LetRunningThreadsFinish() {
  const sched_param priority{};
  if (sched_setscheduler(0, SCHED_BATCH, &priority) == 0) return absl::OkStatus();
  return absl::ErrnoToStatus(errno, "can't schedule the threads of this process as SCHED_BATCH");
}

// On Linux each thread has a nice value of its own.
absl::Status LowerPriorityOfThisThread() {
  constexpr int kIncrement = 10;
  errno = 0;
  if (nice(kIncrement) != -1 || errno == 0) return absl::OkStatus();
  return absl::ErrnoToStatus(errno, "can't lower the priority of a thread");
}

}  // namespace henge
