// Ensures that a shard's stamps grow across restarts. The shard uses only stamps up to a durable ceiling (P9).
//
// Loop-affine, owned by the shard's StampSource. The ceiling is always raised by some seconds. So a busy shard rarely
// writes it, and a shard that uses no stamps never does. The next run of the node starts all its clocks at the highest
// ceiling of any shard.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/runtime/executor.h"
#include "core/runtime/tracer.h"
#include "storage/records/store_engine.h"

namespace henge {

// Maximum number of shards in a node. The start looks for this many ceilings.
inline constexpr int kStampCeilingsMax = 64;

class StampReserve {
 public:
  StampReserve(int shard, StoreEngine& engine, Executor& loop);

  bool Covers(uint64_t stamp) const { return stamp <= ceiling_; }

  // Raises the ceiling to `stamp` or above. `done` runs once that is durable, or with the store's error. It never runs
  // inside this call, nor after the end of this object.
  using Done = absl::AnyInvocable<void(absl::Status)>;
  void Reserve(uint64_t stamp, int64_t wall_ms, Done done);

  // Raises the ceiling in the background if `stamp` has come close to it.
  void KeepAhead(uint64_t stamp, int64_t wall_ms);

 private:
  struct Waiting {
    uint64_t stamp;
    int64_t wall_ms;
    Done done;
  };

  void Write();
  void OnWritten(uint64_t ceiling, absl::Status status);

  const std::string name_;
  StoreEngine& engine_;
  Executor& loop_;
  uint64_t ceiling_ = 0;
  bool writing_ = false;
  std::vector<Waiting> waiting_;
  std::shared_ptr<bool> alive_;
};

// The highest ceiling of all earlier runs. This run uses only stamps above it. A ceiling too far ahead of `wall_ms`
// comes from a wrong clock. It is ignored, with an event, so that it doesn't affect all later stamps. Blocking; for
// start-up.
absl::StatusOr<uint64_t> ReadStampFloor(StoreEngine& engine, int64_t wall_ms, Tracer& tracer);

}  // namespace henge
