// The sockets of one loop, and the wait for them, for a timeout or for another thread.
//
// Owned by a LoopExecutor. Only the loop's own thread calls Wait() and Dispatch(). Watches change on the loop, which
// may be lent to another thread during a Wait(). Any thread may call Wake().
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

  // `events` are epoll's, and may be out of date. It may end any watch, also its own.
  virtual void OnReady(uint64_t tag, uint32_t events) = 0;
};

class SocketPoller {
 public:
  SocketPoller();

  void Wait(Duration timeout);
  // Tells the watchers what the last Wait() has found.
  void Dispatch();
  // Ends the present Wait(), or else the next one.
  void Wake();

 private:
  friend class SocketWatch;

  static constexpr size_t kEventsOfTurnMax = 256;

  struct Slot {
    SocketWatcher* watcher = nullptr;
    uint64_t tag = 0;
    uint32_t generation = 0;  // so that an event of an ended watch finds nobody
  };

  int WaitOnce(Duration timeout);

  const FileDescriptor epoll_;
  const FileDescriptor wake_;
  std::vector<Slot> slots_;
  std::vector<uint32_t> free_slots_;
  // Of the loop's own thread:
  std::array<epoll_event, kEventsOfTurnMax> ready_{};
  int ready_count_ = 0;
  bool has_fine_timeouts_ = true;
};

// Reports the events of one socket for as long as it exists. The poller, the socket and the watcher outlive it.
class SocketWatch {
 public:
  SocketWatch(SocketPoller& poller, int socket, SocketWatcher& watcher, uint64_t tag = 0);
  ~SocketWatch();
  SocketWatch(const SocketWatch&) = delete;
  SocketWatch& operator=(const SocketWatch&) = delete;

  // Nothing is reported before the first call. False if the system has no room for a further watch.
  [[nodiscard]] bool Want(uint32_t events);

 private:
  SocketPoller& poller_;
  const int socket_;
  uint32_t slot_ = 0;
  uint32_t events_ = 0;
  bool added_ = false;
};

}  // namespace henge
