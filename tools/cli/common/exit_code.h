// The exit codes of the command, one for each kind of failure, whatever command meets it (docs/reference/commands.md).
// Scripts rely on them: they never change.
#pragma once

#include "absl/status/status.h"

namespace henge::cli {

enum class ExitCode : int {
  kOk = 0,
  kError = 1,
  kUsage = 2,        // what was asked for can't be right, on the command line or in the request
  kNotFound = 3,     // no such key or bucket
  kUnavailable = 4,  // no quorum, no node, no time
  kConflict = 5,     // several concurrent versions, where one was asked for; or it is there already
  kLockLost = 6,     // a lock ended while its command ran
  kUndecided = 7,    // a history shows no violation, but a check could not be finished
  kNoReader = 141,   // the reader of standard output has ended: what a shell shows after SIGPIPE
};

// The code for a failure, of the cluster's or of the command's own.
ExitCode ExitCodeOf(const absl::Status& status);

}  // namespace henge::cli
