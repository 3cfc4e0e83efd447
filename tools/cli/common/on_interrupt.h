// Cleans up if the process is told to end while a command runs.
//
// While this object lives, SIGINT, SIGTERM, SIGHUP and SIGQUIT are blocked in this thread and in those that it starts.
// A thread of its own waits for them. After `clean_up` the process ends by the signal, as it would have without this. A
// signal that the process ignores stays ignored, such as SIGHUP under nohup. Threads that are there already would still
// take a signal: make the object before they start.
#pragma once

#include <signal.h>

#include <atomic>
#include <functional>
#include <thread>

namespace henge::cli {

class OnInterrupt {
 public:
  explicit OnInterrupt(std::function<void()> clean_up);
  ~OnInterrupt();
  OnInterrupt(const OnInterrupt&) = delete;
  OnInterrupt& operator=(const OnInterrupt&) = delete;

 private:
  void Watch() const;

  const std::function<void()> clean_up_;
  sigset_t signals_;
  sigset_t earlier_;  // what the thread blocked before
  std::atomic<bool> over_ = false;
  std::thread watcher_;
};

}  // namespace henge::cli
