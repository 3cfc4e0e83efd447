// Marks the error of a call for a member if the nodes that answered are of a release that passes no calls on. Such an
// error may only mean that the member's address is of no use on this machine.
#pragma once

#include "absl/status/status.h"
#include "absl/strings/cord.h"

namespace henge::sdk {

inline constexpr char kNoRelayPayload[] = "henge/no-relay";

inline void MarkNoRelay(absl::Status* error) { error->SetPayload(kNoRelayPayload, absl::Cord()); }
inline bool HadNoRelay(const absl::Status& error) { return error.GetPayload(kNoRelayPayload).has_value(); }

}  // namespace henge::sdk
