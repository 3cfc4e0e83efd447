// The node's running clock as single calls see it, so that their mutations can name a time limit too (P8).
//
// A stream belongs to one process, and tells its clock in each frame. Two single calls may reach different processes,
// so each reply names the clock beside its time. Owned by the ClientServer; any thread may use it.
#pragma once

#include <cstdint>
#include <random>

#include "absl/status/status.h"
#include "core/base/remote_clock.h"
#include "core/base/time.h"
#include "henge/v1/client.pb.h"

namespace henge {

class CallClock {
 public:
  CallClock() {
    std::random_device entropy;
    id_ = std::uniform_int_distribution<uint64_t>(1, UINT64_MAX)(entropy);
  }

  // Refuses a request whose time limit is on another clock, where it would mean any time at all.
  absl::Status Check(const v1::Request& request) const {
    if (request.valid_until_us() == 0 || request.clock_id() == 0 || request.clock_id() == id_) return absl::OkStatus();
    return absl::DeadlineExceededError(
        "valid_until_us is a time of another node, or of this one before its restart: send the request again with a "
        "time that follows from `time_us` of this reply, and with its `clock_id`");
  }

  void Tell(MonotonicTime now, v1::Reply* reply) const {
    reply->set_time_us(TimeToWire(now));
    reply->set_clock_id(id_);
  }

 private:
  uint64_t id_ = 0;
};

}  // namespace henge
