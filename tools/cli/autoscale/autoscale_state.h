// The state file of `henge cluster autoscale`: the journal of the autoscaler, as JSON.
//
// It is replaced as a whole and synced, so that a crash leaves the old or the new journal. One process at a time
// changes the cluster by it. `henge cluster autoscale --clear` may write it meanwhile, but only while the journal is
// stopped: the other process doesn't write then.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "tools/autoscale/journal.h"

namespace henge::cli {

class AutoscaleState {
 public:
  explicit AutoscaleState(std::string path) : path_(std::move(path)) {}
  ~AutoscaleState();
  AutoscaleState(const AutoscaleState&) = delete;
  AutoscaleState& operator=(const AutoscaleState&) = delete;

  // FAILED_PRECONDITION if another autoscaler has the file. Held until the end of this object.
  absl::Status Lock();

  // An empty journal if there is no file. FAILED_PRECONDITION if it can't be read, or belongs to another cluster than
  // `cluster`, whose id never changes. 0: to any.
  absl::StatusOr<autoscale::Journal> Read(uint64_t cluster);
  absl::Status Write(const autoscale::Journal& journal) const;

 private:
  const std::string path_;
  uint64_t cluster_ = 0;  // as read, or as asked for
  int lock_ = -1;
};

}  // namespace henge::cli
