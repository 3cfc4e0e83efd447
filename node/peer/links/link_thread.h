// The thread that runs a node's links to other sites. It dials and compresses, because that work would stall a shard or
// gRPC's poller.
//
// The LinkPort owns it, and it outlives all its users. Any thread may call Post(). The loop and the codec are only for
// the thread itself.
#pragma once

#include <mutex>
#include <utility>

#include "core/runtime/clock.h"
#include "node/peer/links/link_message.h"
#include "platform/runtime/loop_executor.h"

namespace henge {

class LinkThread {
 public:
  explicit LinkThread(const Clock& clock) : clock_(clock), loop_(clock, {.name = "henge-links"}) { loop_.Start(); }

  // Runs `closure` on the thread. After Stop(), the closure is destroyed without running.
  void Post(Closure closure) {
    // The closure may lead to this object's destruction while the poster is still waking the loop. Stop() waits for
    // this lock to prevent that.
    const std::lock_guard lock(posting_);
    loop_.Post(std::move(closure));
  }
  // Stops and joins the thread. Must be called from another thread.
  void Stop() {
    loop_.Stop();
    loop_.Join();
    const std::lock_guard lock(posting_);
  }

  MonotonicTime Now() const { return clock_.Now(); }
  Executor& loop() { return loop_; }
  LinkCodec& codec() { return codec_; }

 private:
  const Clock& clock_;
  LinkCodec codec_;
  std::recursive_mutex posting_;  // Recursive, because destroying a closure that never ran may post again.
  LoopExecutor loop_;
};

}  // namespace henge
