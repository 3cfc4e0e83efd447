// Lets a test use a loop that runs on a thread of its own.
#pragma once

#include <future>
#include <memory>
#include <utility>

#include "core/base/check.h"
#include "platform/runtime/loop_executor.h"

namespace henge {

// Runs `closure` on the loop and waits until it has run; false if the loop stopped first and destroyed it. Not on the
// loop.
inline bool RunAndWait(LoopExecutor& loop, Closure closure) {
  HENGE_CHECK(!loop.OnLoop());
  struct Signal {
    std::promise<bool> promise;
    bool ran = false;
    ~Signal() { promise.set_value(ran); }
  };
  auto signal = std::make_unique<Signal>();
  std::future<bool> ran = signal->promise.get_future();
  loop.Post([signal = std::move(signal), closure = std::move(closure)]() mutable {
    closure();
    closure = nullptr;  // destroys its captures before the waiter continues
    signal->ran = true;
  });
  return ran.get();
}

}  // namespace henge
