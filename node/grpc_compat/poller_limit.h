// Limits gRPC to one polling thread on machines with few cores.
//
// gRPC polls the connections with at least two threads: one waits on the sockets, the other for its turn. They swap
// roles at every event. Each swap costs two futex calls and a context switch, more than the event itself. One thread is
// enough for callbacks that only decode and post, so this class parks the other one in a callback. With more cores gRPC
// has more threads, and this class does nothing.
#pragma once

#include <memory>

namespace henge {

// Owned by the process's set-up code; releases the thread when it is destroyed, before gRPC is shut down. Any thread.
class PollerLimit {
 public:
  PollerLimit();
  ~PollerLimit();
  PollerLimit(const PollerLimit&) = delete;
  PollerLimit& operator=(const PollerLimit&) = delete;

 private:
  class Parking;
  std::unique_ptr<Parking> parking_;
};

}  // namespace henge
