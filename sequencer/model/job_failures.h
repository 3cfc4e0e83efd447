// Tells from the failure of a job whether a later attempt may succeed. Pure.
#pragma once

#include "absl/status/status.h"
#include "absl/strings/cord.h"

namespace henge {

// Returns whether the failure is transient, so that its cause may go away without the client's help.
inline bool IsPassing(const absl::Status& why) { return absl::IsUnavailable(why) || absl::IsDeadlineExceeded(why); }

inline absl::Status StillLoadingError() {
  return absl::DeadlineExceededError("a large key is still being loaded into memory: try again in a moment");
}

// Marks the failure of a job that no attempt has run alone (T7). A majority may then still tell a strict retry the
// outcome. The mark never leaves its node.
inline constexpr char kNeverAloneMark[] = "henge/never-alone";
inline void MarkNeverAlone(absl::Status* why) { why->SetPayload(kNeverAloneMark, absl::Cord()); }
inline bool WasNeverAlone(const absl::Status& why) { return why.GetPayload(kNeverAloneMark).has_value(); }

}  // namespace henge
