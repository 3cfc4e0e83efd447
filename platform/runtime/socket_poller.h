// A SocketPoller lets one loop wait for its sockets, for a timeout or for a wake-up from another thread.
//
// A LoopExecutor owns it. Only the loop's own thread calls Wait() and Dispatch(). Only the loop's tasks change watches,
// but another thread may run those tasks while the loop's own thread is in Wait(). Any thread may call Wake().
#pragma once

#include <sys/epoll.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/time.h"
#include "platform/os/file_descriptor.h"

namespace henge {

class SocketWatcher {
 public:
  virtual ~SocketWatcher() = default;

  // Reports epoll `events`, which may be out of date. The watcher may destroy any watch here, including this one.
  virtual void OnReady(uint64_t tag, uint32_t events) = 0;
};

class SocketPoller {
 public:
  SocketPoller();

  void Wait(Duration timeout);
  // Reports the events that the last Wait() found to their watchers.
  void Dispatch();
  // Interrupts the current Wait(), or else the next one.
  void Wake();

 private:
  friend class SocketWatch;

  static constexpr size_t kEventsOfTurnMax = 256;

  struct Entry {
    SocketWatcher* watcher = nullptr;
    uint64_t tag = 0;
    uint32_t generation = 0;  // Incremented when the watch ends, so that its stale events are ignored.
  };

  int WaitOnce(Duration timeout);

  const FileDescriptor epoll_;
  const FileDescriptor wake_;
  std::vector<Entry> entries_;
  std::vector<uint32_t> free_entries_;
  // Only the loop's own thread uses the members below.
  std::array<epoll_event, kEventsOfTurnMax> ready_{};
  int ready_count_ = 0;
  bool has_fine_timeouts_ = true;
};

// Reports the events of one socket for as long as the watch exists. The poller, the socket and the watcher must outlive
// it.
class SocketWatch {
 public:
  SocketWatch(SocketPoller& poller, int socket, SocketWatcher& watcher, uint64_t tag = 0);
  ~SocketWatch();
  SocketWatch(const SocketWatch&) = delete;
  SocketWatch& operator=(const SocketWatch&) = delete;

  // Sets the epoll events to report; none are reported before the first call. Returns false if the kernel can't add the
  // watch.
  [[nodiscard]] bool Want(uint32_t events);

 private:
  SocketPoller& poller_;
  const int socket_;
  uint32_t index_ = 0;
  uint32_t events_ = 0;
  bool added_ = false;
};

}  // namespace henge
