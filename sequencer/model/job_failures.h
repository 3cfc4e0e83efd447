// Functions that classify the failure of a job, to decide whether a later attempt may succeed.
#pragma once

#include <chrono>

#include "absl/status/status.h"
#include "absl/strings/cord.h"

namespace henge {

// Returns whether the failure is transient, so that its cause may go away without the client's help.
inline bool IsPassing(const absl::Status& why) { return absl::IsUnavailable(why) || absl::IsDeadlineExceeded(why); }

inline absl::Status StillLoadingError() {
  return absl::DeadlineExceededError("a large key is still being loaded into memory: try again in a moment");
}

// The beginning of the error reply to a job whose keys take too much memory to be loaded together.
inline constexpr char kKeysTooLargeError[] = "ERR the keys of a command, transaction or script may take at most ";

inline absl::Status NoRoomForMessagesError() {
  return absl::ResourceExhaustedError(
      "too many published messages wait for a member with subscribers, and nothing was changed: retry after the delay");
}
// How long a client waits after NoRoomForMessagesError().
inline constexpr std::chrono::milliseconds kNoRoomRetryAfter(20);

// Flags the failure of a job that no owner has ever run without a majority (T7). A strict retry can then still learn
// from a majority whether the job took effect. The flag is never sent to another node.
inline constexpr char kNeverAloneMark[] = "henge/never-alone";
inline void MarkNeverAlone(absl::Status* why) { why->SetPayload(kNeverAloneMark, absl::Cord()); }
inline bool WasNeverAlone(const absl::Status& why) { return why.GetPayload(kNeverAloneMark).has_value(); }

}  // namespace henge
