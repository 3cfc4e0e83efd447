// The error for an address that leads to another cluster than the caller's.
#pragma once

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/ids.h"
#include "core/model/messages/cluster_header.h"

namespace henge::sdk {

inline absl::Status OtherCluster(ClusterId theirs, ClusterId ours) {
  return absl::FailedPreconditionError(absl::StrCat("it belongs to another cluster, ", ClusterHeaderValue(theirs),
                                                    ", and this program works with ", ClusterHeaderValue(ours),
                                                    ". To work with the other one, start the program again"));
}

}  // namespace henge::sdk
