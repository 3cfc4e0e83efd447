// The thread of a node's links to other sites. It dials and compresses, which would hold up a shard or gRPC's poller.
//
// Owned by the LinkPort, and outlives all that use it. Post() is for any thread, the rest for this one.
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

  // After Stop() the closure is destroyed without running.
  void Post(Closure closure) {
    // The closure may let the owner end, while gRPC's thread is still waking the loop.
    const std::lock_guard lock(posting_);
    loop_.Post(std::move(closure));
  }
  // Ends the thread. Not on the thread itself.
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
  std::recursive_mutex posting_;  // a closure that is destroyed unrun may post again
  LoopExecutor loop_;
};

}  // namespace henge
